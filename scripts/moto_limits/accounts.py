"""What only some accounts meet, or all on a bad day. See `switches.py`."""

from .call import Refusal
from .switches import after, before, value
