"""The parts that `make test-aws` and `make test-hetzner` share."""
