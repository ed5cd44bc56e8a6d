/// A later release where there is only one: its programs a second time, under the next patch number. All else of an upgrade is real.
enum RelabelledMirror {
    private static let script = """
        set -eu
        old=$(cat "$1/stable.txt")
        new=${old%.*}.$((${old##*.} + 1))
        mkdir -p "$2/$new/bin/linux/amd64"
        ln -s "$1/slipway" "$2/slipway"
        echo "$new" >"$2/stable.txt"
        cd "$2/$new/bin/linux/amd64"
        for file in "$1/$old"/bin/linux/amd64/*; do
            case $file in *.sha256) continue ;; esac
            LC_ALL=C sed "s/$(echo "$old" | sed 's/[.]/[.]/g')/$new/g" "$file" >"${file##*/}"
            sha256sum "${file##*/}" | cut -d ' ' -f 1 >"${file##*/}.sha256"
        done
        printf %s "${new#v}"
        """

    /// - Returns: its folder, and its release without the `v`.
    static func make(_ bench: Bench) async throws -> (folder: String, version: String) {
        let folder = "\(bench.folder)/relabelled"
        let made = try await bench.run("sh", ["-c", script, "sh", bench.mirror, folder]).expect(0)
        return (folder, made.output)
    }
}
