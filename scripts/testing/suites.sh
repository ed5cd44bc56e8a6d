# shellcheck shell=bash
#
# Lists which tests run daily, which only in `make test-long`, and which need processors of their own.

# shellcheck disable=SC2034 # the scripts that source this use the lists

# Suites on machines, each a process. The longest come first, so that the last ones end together.
readonly stories=(EndToEndTests HighAvailabilityTests RecoveryTests AWSClusterTests HostsClusterTests HealthCheckTests UpgradeTests others
  benchmarks)
# How many of them run at a time: machines wait a third of the time.
readonly lanes=2

# The other benchmarks create, roll, grow and upgrade clusters, which the daily stories do too.
readonly daily_benchmarks=(planning rolls growth validate loss calls state aws hetzner help hosts)
readonly long_benchmarks=(create add kubeadm)

# What is left to --long.
readonly long_suites=(RollingLongTests RepairTests LegacyKubernetesTests KeeperTests AutoscalerTests OlderVersionTests OrdinaryUserTests HomeLabTests
  SystemdHostTests PackageTests TarballTests CopiedClusterTests AWSMockSelfTests AWSPrivateTests AWSLongTests AWSKeeperTests AWSProofTests
  AWSAddonTests HostsLongTests HostsMaintenanceTests HostsKeeperTests HostsSystemsTests HostsSparesTests FrozenWorkerTests
  HostsProxyTests NodeSettingsTests ApplicationGuardTests AddonRepairTests ChartTests VirtualMachineTests SmokeTests LossRehearsalTests
  RestoreDrillTests HetznerMockSelfTests HetznerClusterTests HetznerProofTests)
readonly long_tests='onlyPodOverItsLimitIsKilled|stopAndStartKeepData|deadWorkersPodsAreRescheduled|clusterSurvivesLossOfZone|noRequestFailsDuringUpgrade|validateReportsStoppedEtcd|nodeThatStartsNoPodIsToldFromABrokenPod|clusterSurvivesHostReboot|deepCheckLeavesNothingBehind'
long_stories="EndToEndTests[.]($(IFS='|' && echo "${long_suites[*]}"))/|$long_tests"
# The variables that name the images of real programs, which no package provides.
declare -rA archives=([AutoscalerTests]=SLIPWAY_TEST_AUTOSCALER [AWSAddonTests]='SLIPWAY_TEST_POD_IDENTITY SLIPWAY_TEST_LB_CONTROLLER')
readonly long_units='thirtyDaysOfFaultsEndHealthy|tenThousandRoundsLeakNothing|ReportBrowserTests'
# Stories and unit tests that try more with --long.
readonly longer_suites=(AWSClusterTests HostsClusterTests HealthCheckTests RecoveryTests)
readonly longer_tests='apiAddressFailsOver|controlPlaneShrinksFromThreeToOne|noRequestFailsDuringRoll|concurrentlyCreatedClustersAreIsolated'
readonly longer_units='RotateTests|IssuerSwitchTests|OperationsTests[.]KeeperTests|ScalingTests|KeeperRulesTests|ReportBrowserTests|twoHundredWorkersFitAScreen|RootCauseTests|FailedAddonTests|NarrowCommandTests|WorkerPropertyTests|HostPropertyTests|TornWriteTests|S3SessionTests|CertificateLifetimeTests|OperationsTests[.]ClockTests|KeeperPolicyTests|unavailableBinaryBlocksCreate|interruptedPlanResumes|rollResumesAfterFailureAtAnyChange|createResumesAfterFailureAtAnyChange|OperationsTests[.]TrustTests|RollScheduleTests|NodeDigestsTests|SpecPropertyTests|SpecFuzzTests|ConversionTests'
# Tests in which the code has a limit of true seconds. They do not run among the unit tests, which get only what others leave of the processors.
readonly timed_tests='SSHTests|AWSServerTests|SharedStoreTests|MisbehavingServerTests|SignOnRenewalTests|timeoutStopsTheCommand|slowResponsesTimeOut|worksAgainAfterATimeout|stalledHandshakeTimesOut|HealthTests/timeoutIsUnreachable|tooSlowDownloadIsRetried|persistentlySlowServerIsAbandoned|stalledDownloadIsRetried'
# Tests that run in other parts of `make test` than the unit tests, or not daily.
readonly not_units="EndToEndTests|LocalCloudTests|CrashMatrixTests|StateFuzzTests|SafetyMatrixTests|TerraformTests|$long_units"
