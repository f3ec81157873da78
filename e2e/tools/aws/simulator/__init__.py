"""moto, amended so that the unchanged Cluster API provider for AWS can run whole clusters against it."""

import os

# Only the seeded image exists. This must be set before moto creates its backends.
os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"
