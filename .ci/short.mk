# What `make test` runs. `make test-rest` runs everything else, so a test that is not named here still runs in CI.

# The rules and their properties, the log, storage and their crashes, and the logs of releases.
SHORT_CRATES := farthing-ledger farthing-rules farthing-node-base farthing-node-log farthing-node-storage
SHORT_RUST := ($(foreach crate,$(SHORT_CRATES),package(=$(crate)) |) none()) - test(/^tests::(prune|compact)::/)

# The simulator, failover, permissions, a power cut, and each service as its guide runs it.
SHORT_SERVER_CRATES := farthing-sim farthing-node farthing-jepsen farthing-cluster
SHORT_SERVERS := (binary_id(farthing-sim::simulator) - test(a_seed_is_one_history)) \
  | (binary_id(farthing-node::cluster) & test(/^(failover::crashes|billing::(permissions|api_keys|tenant|transactions)|wrong_identity)::/)) \
  | (binary_id(farthing-jepsen::integration) & test(power::nothing_acknowledged_is_lost)) \
  | (binary_id(farthing-cluster::integration) & test(/^e2e::recipes::service_pages_run|^e2e::roles::/))

SHORT_CHAOS := transfer:kill
SHORT_COMPAT := cluster/compat/test_released_data.py
SHORT_GATEWAY := services/gateway/tests/test_all_features.py services/gateway/tests/test_tenants.py
SHORT_SDKS := client/conformance/test_sdk_metering.py::test_the_last_charge_is_settled client/conformance/test_sdk_billing.py::test_holds_and_refunds
