"""moto, amended so that the unchanged Cluster API provider for AWS can run whole clusters against it."""

import os

# moto reads this while it is imported. Its catalogue has over a thousand images, each with a volume and a snapshot.
os.environ["MOTO_EC2_LOAD_DEFAULT_AMIS"] = "false"
