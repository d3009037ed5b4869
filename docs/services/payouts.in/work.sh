# Runs a payout worker until it has opened the bank account and no payout is ready or sent.
farthing payout run --rails rails.toml >worker.log 2>&1 &
trap 'kill $!; wait' EXIT
for _ in $(seq 600); do
    if farthing -o csv bank accounts | grep -q '^test,' && payouts=$(farthing -o csv payout list); then
        echo "$payouts" | grep -Eq ',(ready|sent),' || exit 0
    fi
    sleep 0.2
done
cat worker.log
exit 1
