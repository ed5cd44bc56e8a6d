import ClusterModel
import Foundation
import Operations
import Rehearsal
import SimulatedCloud
import StateStore
import TestSupport
import TestTiers
import Testing

@testable import SlipwayCommands

/// Opens `report.html` in Chromium, which only `make test-long` installs. `make pictures` keeps the screenshot.
@Suite(.tier(.long), .serialized) struct ReportBrowserTests {
    private static let spec = """
        apiVersion: slipway.dev/v1alpha1
        kind: Cluster
        metadata: {name: demo}
        spec:
          cloud: {provider: local}
          controlPlane: {count: 3, zones: [local-a, local-b, local-c]}
          pools: [{name: web, zones: [local-a, local-b, local-c], count: 3}, {name: batch, zones: [local-a, local-b], count: 2}]
          assets: {source: /mirror}

        """

    /// Returns the value of a JavaScript expression, after checking that the page loaded nothing else and logged no errors.
    private func evaluate(_ expression: String, on page: String, in folder: String, screenshot: String? = nil) async throws -> JSONValue {
        let script = Manual.root.appending(path: "scripts/testing/inspect-page").path
        let words = [script, page, "--evaluate", expression] + (screenshot.map { ["--screenshot", $0] } ?? [])
        let run = try await Program(folder: folder).run(words.map(\.shellWord).joined(separator: " "))
        try #require(run.code == 0, "\(run.messages)")
        let result = try JSONDecoder().decode(JSONValue.self, from: Data(run.output.utf8))
        #expect(result["requests"] == [.string("file://\(page)")])
        #expect(result["log"] == [])
        return try #require(result["value"])
    }

    @Test func showsMachinesAndTheCriticalPath() async throws {
        try await Shell.with(simulator: Simulator(versions: SupportedVersions.tested.suffix(1).map(\.version))) { shell in
            // Steps take no time on the test's clock, so the run log comes from a rehearsal.
            let rehearsal = try await shell.rehearse(Self.spec)
            await shell.expectSuccess("create", "cluster", "demo", "-f", try shell.write(Self.spec, to: "demo.yaml"), "--yes")
            try shell.writeRunLog(#require(try await shell.stateStore.runs("demo").last), rehearsal.events)
            shell.simulator.machine("demo-web-b-2") { $0.services[.kubelet] = .failed }
            let report = try await shell.report()

            let expression = """
                const all = selector => [...document.querySelectorAll(selector)], box = element => element.getBoundingClientRect();
                const card = all('.machine.unhealthy')[0], bars = all('.run > table .bar').map(box), axis = box(all('.axis')[0]);
                all('.run details summary')[0].click();
                const color = element => getComputedStyle(element).borderLeftColor;
                ({
                  machines: all('.machine').filter(element => element.checkVisibility()).length,
                  unhealthy: all('.machine.unhealthy a').map(link => link.getAttribute('href')),
                  zone: all('th[scope=col]').findLast(heading => box(heading).left <= box(card).left).textContent,
                  pool: card.closest('tr').cells[0].textContent,
                  standsOut: color(card) != color(all('.machine.healthy')[0]),
                  steps: all('.run details .bar').filter(element => element.checkVisibility() && box(element).width > 0).length,
                  pathSpansTheRun: [...bars, {left: axis.right}].every((bar, i) => Math.abs(bar.left - (bars[i - 1]?.right ?? axis.left)) < 3),
                  fitsTheWindow: document.documentElement.scrollWidth <= innerWidth,
                })
                """
            let artifacts = ProcessInfo.processInfo.environment["SLIPWAY_TEST_ARTIFACTS"] ?? shell.folder
            let page = try await evaluate(
                expression, on: "\(report.folder)/report.html", in: shell.folder, screenshot: "\(artifacts)/report.png")
            let expected: JSONValue = [
                "machines": 8, "unhealthy": ["journals/demo-web-b-2.log"], "zone": "local-b", "pool": "web", "standsOut": true,
                "steps": .int(rehearsal.steps.count), "pathSpansTheRun": true, "fitsTheWindow": true,
            ]
            #expect(page == expected)
        }
    }

    @Test func markupIsEscapedAndPolicyBlocksScripts() async throws {
        try await Shell.with { shell in
            let text = #""'></title></td><img src="missing.png"><script>window.ran = true</script>"#
            let path = try shell.write(ReportPage(report: ReportPageTests.report(text: text)).html.markup, to: "report.html")
            let expression = """
                const elements = document.querySelectorAll('img, script').length;
                document.body.append(Object.assign(document.createElement('script'), {textContent: 'window.ran = true'}));
                ({elements, ran: window.ran === true, name: document.querySelector('.machine a').textContent})
                """
            let page = try await evaluate(expression, on: path, in: shell.folder)
            #expect(page == ["elements": 0, "ran": false, "name": .string(text)])
        }
    }
}
