# Delivers the statement as a bank would, and runs a payout worker until it has booked it.
mkdir -p outbox staging inbox
cp statement.mt940 inbox/
farthing payout run --rails rails.toml >worker.log 2>&1 &
trap 'kill $!; wait' EXIT
for _ in $(seq 600); do
    case $(farthing -o json bank proof sepa 2>/dev/null) in
        *'"statement_date": "2026-03-03"'*'"our_balance": "35.00"'*'"remainder": "0.00"'*) exit 0 ;;
    esac
    sleep 0.2
done
cat worker.log
exit 1
