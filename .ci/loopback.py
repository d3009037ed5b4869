"""A pytest plugin that gives each test process its own address, so that no other takes a stopped node's port."""

import os

os.environ["FARTHING_LOOPBACK"] = f"127.77.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
