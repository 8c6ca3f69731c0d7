"""Random numbers for tests. The seed is printed, and HERALD_SEED sets it."""

import os
import random


def new_dice(default=None):
    seed = int(os.environ.get("HERALD_SEED", random.randrange(1 << 32) if default is None else default))
    print(f"HERALD_SEED={seed}")
    return random.Random(seed)
