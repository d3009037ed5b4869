"""The implementation of `deploy/bootstrap`. Start reading at `main.deploy`.

A run surveys the hosts, derives the files that each should have, and applies the difference. It runs on the operator's
machine with only the standard library. Hosts run `host.sh`, and nothing here parses a node's data files.
"""
