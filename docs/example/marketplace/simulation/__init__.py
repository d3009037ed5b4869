"""Everything around the application: its deployment, a bank, customers, crashes and an audit."""
