import Addons
import ClusterModel
import Testing

@Suite struct ObjectVersionsTests {
    @Test func liveObjectKeepsOnlyWhatSomeVersionHasSet() throws {
        let objects = try JSONValue.documents(
            yaml: """
                {size: s, cpu: "0.5", debug: false, env: [{name: A}], ports: [{name: web, port: 80}]}
                ---
                {size: m, cpu: "0.5", debug: false, env: [{name: A}, {name: B}], ports: [{name: http, port: 80}], zones: [a], note: x}
                ---
                {size: m, cpu: 500m, env: [{name: A}, {name: B}, {name: C}], ports: [{name: http, port: 80, protocol: TCP}], zones: [a], id: 1}
                ---
                {size: m, cpu: "0.5", debug: false, env: [{name: A}, {name: B}], ports: [{name: http, port: 80}], zones: [a]}
                """)
        #expect(objects[2].limited(to: [objects[0], objects[1]]) == objects[3])
    }
}
