"""Networks as AWS has them: what holds them, who owns them, and gateways that are not there yet."""

from .call import Refusal
from .switches import after, before, counts_down
