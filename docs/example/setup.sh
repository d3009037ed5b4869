#!/bin/sh
# Run once as the administrator. FARTHING_DIR names the cluster's directory, by default farthing-data.
set -e
# The scale is permanent. Nine decimals fit a price of 0.00000015 per token.
farthing ledger create 978 --currency EUR --scale 9
farthing account create bank --ledger EUR
farthing account create revenue --ledger EUR
farthing cert client billing
farthing role set billing read,transfer,open_accounts,manage_wallets
farthing role assign client/billing billing
