import Assets
import Foundation

extension Shell {
    /// Writes an archive of an image, and returns the arguments that load it into the cluster demo.
    func loadArguments(for image: String) throws -> [String] {
        let path = "\(folder)/image.tar"
        try Data(ImageArchive(name: image, files: [.init(path: "/shop", content: .bytes([1]))]).archive()).write(to: URL(filePath: path))
        return ["load", "image", "demo", path]
    }
}
