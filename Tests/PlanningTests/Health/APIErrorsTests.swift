import Testing

@testable import Planning

@Suite struct APIErrorsTests {
    @Test func onlyFailuresOfTheAPIsOwnCallsCount() {
        let errors = APIErrors(
            metrics: """
                apiserver_admission_webhook_rejection_count{error_type="calling_webhook_error",name="a.example.com",operation="CREATE"} 2
                apiserver_admission_webhook_rejection_count{error_type="no_error",name="strict.example.com",operation="CREATE"} 9
                apiserver_admission_webhook_request_total{code="400",name="strict.example.com",rejected="true"} 9
                apiserver_admission_webhook_request_total{code="200",name="strict.example.com",rejected="false"} 1e+06
                apiserver_crd_conversion_webhook_duration_seconds_count{crd_name="widgets.example.com",succeeded="false"} 79
                apiserver_crd_conversion_webhook_duration_seconds_count{crd_name="fine.example.com",succeeded="true"} 3
                apiserver_storage_transformation_operations_total{status="Unknown",transformation_type="from_storage"} 4
                apiserver_storage_transformation_operations_total{resource="tokens",status="OK",transformation_type="from_storage"} 4
                apiserver_storage_decode_errors_total{group="apps",resource="deployments"} 1
                apiserver_storage_decode_errors_total{resource="../secrets"} 1
                apiserver_storage_decode_errors_total{resource="pods"} 0
                """)
        #expect(errors.failedWebhooks == ["a.example.com"] && errors.answeringWebhooks == ["strict.example.com"])
        #expect(errors.unconverted == ["widgets.example.com"] && errors.unreadable == ["secrets", "deployments.apps"])
    }
}
