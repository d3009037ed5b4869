"""A metered API that keeps all its state in Farthing. Start reading at calls.py."""
