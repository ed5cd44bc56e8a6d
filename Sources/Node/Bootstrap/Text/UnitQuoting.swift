/// Quotes values for systemd unit files, so that systemd passes them on unchanged.
public enum UnitQuoting {
    /// Quotes one word of an `ExecStart=` line, preventing splitting and the expansion of specifiers (`%`) and variables (`$`).
    public static func argument(_ value: String) -> String {
        if !value.isEmpty, value.utf8.allSatisfy(isPlain) { return value }
        return "\"" + escaped(value).replacing("$", with: "$$") + "\""
    }

    /// Quotes one assignment of an `Environment=` line. Variables aren't expanded there, so `$` needs no escaping.
    public static func assignment(_ name: String, _ value: String) -> String {
        if value.utf8.allSatisfy(isPlain) { return "\(name)=\(value)" }
        return "\"\(name)=\(escaped(value))\""
    }

    /// Formats text for `Description=` as a single line without specifiers.
    public static func description(_ value: String) -> String {
        String(value.map { $0.isNewline || $0 == "\\" ? " " : $0 }).replacing("%", with: "%%")
    }

    private static func escaped(_ value: String) -> String {
        var result = ""
        for scalar in value.unicodeScalars {
            switch scalar {
            case "\\": result += "\\\\"
            case "\"": result += "\\\""
            case "\n": result += "\\n"
            case "\r": result += "\\r"
            case "\t": result += "\\t"
            case "%": result += "%%"
            case _ where scalar.value < 32 || scalar.value == 127:
                let digits = String(scalar.value, radix: 16)
                result += "\\x" + (digits.count < 2 ? "0" : "") + digits
            default: result.unicodeScalars.append(scalar)
            }
        }
        return result
    }

    private static func isPlain(_ byte: UInt8) -> Bool {
        if byte >= UInt8(ascii: "a"), byte <= UInt8(ascii: "z") { return true }
        if byte >= UInt8(ascii: "A"), byte <= UInt8(ascii: "Z") { return true }
        if byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") { return true }
        return "-_./:,=@+*".utf8.contains(byte)
    }
}
