"""Boots real machines for the mocks of AWS and Hetzner Cloud."""
