import ClusterModel

/// Creates mirrors with a fake next release.
enum RelabelledMirror {
    /// Links everything of mirror $1 into $2, and adds its programs under the next patch number. $3 rejects all flags.
    private static let script = """
        set -eu
        old=$(cat "$1/stable.txt")
        new=${old%.*}.$((${old##*.} + 1))
        mkdir -p "$2/$new/bin/linux/amd64"
        for entry in "$1"/*/; do ln -s "$entry" "$2/"; done
        [ ! -e "$1/$old/components.json" ] || cp "$1/$old/components.json" "$2/$new"
        echo "$new" >"$2/stable.txt"
        cd "$2/$new/bin/linux/amd64"
        for name in kube-apiserver kube-controller-manager kube-scheduler kubelet kube-proxy; do
            file=$1/$old/bin/linux/amd64/$name
            case $3 in
            '') LC_ALL=C sed "s/$(echo "$old" | sed 's/[.]/[.]/g')/$new/g" "$file" >"$name" ;;
            "$name") printf '#!/bin/sh\\necho "Error: unknown flag: ${1%%%%=*}" >&2\\nexit 1\\n' >"$name" ;;
            *) ln -s "$file" "$name" ;;
            esac
            sha256sum "$name" | cut -d ' ' -f 1 >"$name.sha256"
        done
        printf %s "${new#v}"
        """

    /// Creates a mirror that has the same binaries as the next patch release. Everything else about an upgrade to it is real.
    /// - Parameter rejecting: A binary of that release that rejects all flags.
    /// - Returns: The mirror's folder, and its version without the `v`.
    static func make(_ harness: Harness, rejecting: KubernetesBinary? = nil) async throws -> (folder: String, version: String) {
        let folder = "\(harness.folder)/\(rejecting == nil ? "relabelled" : "incompatible")"
        let made = try await harness.run("sh", ["-c", script, "sh", harness.mirror, folder, rejecting?.rawValue ?? ""]).expect(0)
        return (folder, made.output)
    }
}

/// An upgrade that the tests can run: from one real minor release to the next, or to a relabelled copy if the mirror has only one.
struct UpgradePath {
    let old: String
    let new: String
    /// The mirror that has `new`.
    let mirror: String

    init(_ harness: Harness) async throws {
        let newest = "\(try unwrap(Setup.release, "the mirror has no stable.txt"))"
        if let previous = Setup.previousRelease {
            (old, new, mirror) = ("\(previous)", newest, harness.mirror)
        } else {
            old = newest
            (mirror, new) = try await RelabelledMirror.make(harness)
            harness.say("the mirror has only Kubernetes \(old): upgrading to a copy of it")
        }
    }
}
