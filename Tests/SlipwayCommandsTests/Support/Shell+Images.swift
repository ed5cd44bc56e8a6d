import Assets
import Foundation

extension Shell {
    /// Writes an archive of an image, and returns the arguments that load it into the cluster demo.
    func loadArguments(for image: String, content: [UInt8] = [1]) throws -> [String] {
        let path = "\(folder)/image.tar"
        try Data(ImageArchive(name: image, files: [.init(path: "/shop", content: .bytes(content))]).archive()).write(
            to: URL(filePath: path))
        return ["load", "image", "demo", path]
    }
}
