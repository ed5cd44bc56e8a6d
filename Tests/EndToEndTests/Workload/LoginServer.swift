import Foundation

/// An OpenID Connect issuer on this host, at an address that the cluster's machines can reach.
struct LoginServer: Sendable {
    let url: String
    /// The issuer's certificate, in PEM format.
    let certificate: String
    /// A folder with a fake `oidc-login` plugin for kubectl, which returns Ben's token without a browser login.
    let programs: String

    static let client = "kubernetes"

    /// Serves the issuer while `body` runs.
    static func serving(_ sharedCluster: SharedCluster, _ body: (LoginServer) async throws -> Void) async throws {
        let harness = sharedCluster.harness
        let url = "https://\(try await sharedCluster.hostAddress()):5001"
        let folder = "\(harness.folder)/issuer"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        _ = try await harness.run("python3", ["-c", script, folder, url, client]) { program in
            _ = try await until("the issuer") { program.errors.contains("serving") ? true : nil }
            try await body(
                LoginServer(url: url, certificate: try String(contentsOfFile: "\(folder)/crt", encoding: .utf8), programs: folder))
            program.send(SIGTERM)
        }
    }

    private static let script = #"""
        import base64, http.server, json, os, ssl, subprocess, sys, time
        folder, url, client = sys.argv[1:]
        os.chdir(folder)
        host, port = url.split('//')[1].split(':')
        def openssl(*words, data=None): return subprocess.run(('openssl',) + words, input=data, check=True, capture_output=True).stdout
        def text(data): return base64.urlsafe_b64encode(data).rstrip(b'=').decode()
        openssl('req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', 'key', '-out', 'crt', '-days', '1', '-subj', '/CN=issuer',
            '-addext', 'subjectAltName=IP:' + host)
        modulus = bytes.fromhex(openssl('rsa', '-in', 'key', '-noout', '-modulus').decode().strip().split('=')[1])
        answers = {
            '/.well-known/openid-configuration': {'issuer': url, 'jwks_uri': url + '/keys', 'authorization_endpoint': url + '/login',
                'token_endpoint': url + '/token', 'response_types_supported': ['id_token'], 'subject_types_supported': ['public'],
                'id_token_signing_alg_values_supported': ['RS256']},
            '/keys': {'keys': [{'kty': 'RSA', 'alg': 'RS256', 'use': 'sig', 'kid': '1', 'n': text(modulus), 'e': 'AQAB'}]}}
        now = int(time.time())
        parts = [{'alg': 'RS256', 'kid': '1'}, {'iss': url, 'aud': client, 'sub': '7', 'iat': now, 'exp': now + 3600,
            'email': 'ben@example.com', 'email_verified': True, 'groups': ['web team', 'system:masters']}]
        signed = '.'.join(text(json.dumps(part).encode()) for part in parts)
        token = signed + '.' + text(openssl('dgst', '-sha256', '-sign', 'key', data=signed.encode()))
        credential = {'apiVersion': 'client.authentication.k8s.io/v1beta1', 'kind': 'ExecCredential', 'status': {'token': token}}
        with open('kubectl-oidc_login', 'w', opener=lambda p, f: os.open(p, f, 0o700)) as plugin:
            plugin.write("#!/bin/sh\necho \"$*\" >>'%s/asked'\necho '%s'\n" % (folder, json.dumps(credential)))
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                body = json.dumps(answers.get(self.path, {})).encode()
                self.send_response(200 if self.path in answers else 404)
                self.send_header('Content-Type', 'application/json')
                self.send_header('Content-Length', str(len(body)))
                self.end_headers()
                self.wfile.write(body)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain('crt', 'key')
        server = http.server.ThreadingHTTPServer((host, int(port)), Handler)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        print('serving', file=sys.stderr, flush=True)
        server.serve_forever()
        """#
}
