# shellcheck shell=bash
# Everything that bootstrap runs on a host, as root. The arguments name a function or command.
set -euo pipefail
shopt -s nullglob
umask 022
cd /

# report KIND NAME VALUE. The marker separates reports from whatever a login script prints.
report() { printf '\0farthing\0%s\0%s\0%s\0' "$@"; }

contents() {
  for file; do
    [[ -e $file ]] || continue
    encoded=$(base64 <"$file")
    report content "$file" "$encoded"
  done
}

state() {
  for unit; do
    active=$(systemctl show --property=ActiveState --value "$unit")
    report state "$unit" "$active"
  done
}

survey() {
  contents /etc/farthing/{node.toml,cluster-id,started/*} \
    {/lib,/usr/local/lib,/run,/etc}/systemd/system/farthing-node.service{,.d/*.conf}
  # The patterns expand to nothing on a new host.
  find -H /dev/null /etc/farthin[g] /usr/local/bin/farthing* /etc/systemd/system/farthing-* -xtype f -exec sha256sum -z {} + |
    while IFS= read -rd '' line; do report hash "${line:66}" "${line:0:64}"; done
  for file in /var/lib/farthing/{,*/}node.meta*; do report data "${file%/*}" ''; done
  started=(/etc/farthing/started/*)
  state farthing-node "${started[@]##*/}"
}

# listening ADDRESS PORT
listening() {
  if timeout 5 bash -c ': <>"/dev/tcp/$0/$1"' "$@" 2>/dev/null; then report listening "$2" yes; fi
}

# node_data DIR ADDRESS PORT
node_data() {
  contents "$1"/{node.meta,node.meta.copy,members.meta}
  if mountpoint -q "$1"; then report mount "$1" yes; fi
  listening "$2" "$3"
}

# probe UNIT ADDRESS PORT [URL-PATH]
probe() {
  state "$1"
  listening "$2" "$3"
  (($# == 3)) || report response "$1" \
    "$(timeout 10 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\n\r\n" >&3 && cat <&3' "${@:2}" 2>/dev/null)"
}

# prepare USER DIR... A directory that has files keeps its owner.
prepare() {
  getent group farthing >/dev/null || groupadd --system farthing
  id "$1" &>/dev/null || useradd --system --gid farthing --home-dir "/var/lib/$1" --shell /usr/sbin/nologin "$1"
  install -d -m 0750 -o root -g farthing /etc/farthing
  for directory in "${@:2}"; do
    if [[ ! -e $directory || -z $(ls -A -I lost+found "$directory") ]]; then
      install -d -m 0700 -o "$1" -g farthing "$directory"
    fi
  done
}

# put [PATH OWNER MODE SIZE]... reads the contents from standard input. It replaces no file until all have arrived.
put() {
  staged=()
  trap 'rm -f "${staged[@]}"' EXIT
  while (($# > 0)); do
    new=$1.bootstrap-new
    staged+=("$new")
    install -D -o "$2" -g farthing -m "$3" /dev/null "$new"
    head -c "$4" >"$new"
    [[ $(stat -c %s "$new") == "$4" ]] || { echo "the copy of $1 is incomplete" >&2; exit 1; }
    [[ $1 != /usr/local/bin/* ]] || "$new" --version </dev/null >/dev/null
    shift 4
  done
  sync "${staged[@]}"
  for new in "${staged[@]}"; do mv -fT "$new" "${new%.bootstrap-new}"; done
}

# restart UNIT STAMP
restart() {
  systemctl daemon-reload
  systemctl enable --quiet "$1"
  # Wait for the clock while the old process still serves. An operator may have masked this unit.
  systemctl start farthing-time-sync || true
  systemctl restart "$1"
  printf %s "$2" >"/etc/farthing/started/$1"
}

# retire UNIT removes a service's keys and secrets, and keeps its data.
retire() {
  systemctl disable --quiet --now "$1"
  name=${1#farthing-}
  rm -rf "/etc/farthing/services/${name/@/-}" "/etc/farthing/${name/@/-}.env" \
    "/etc/systemd/system/$1.service.d/bootstrap.conf" "/etc/farthing/started/$1"
}

# quarantine DIR TARGET. The unit is disabled so that a reboot does not start the old id on an empty directory.
quarantine() {
  [[ ! -e /etc/systemd/system/farthing-node.service ]] || systemctl disable --quiet --now farthing-node
  [[ ! -e $1 ]] || mv -T --backup=numbered "$1" "$2"
}

permit_init() { setpriv --reuid farthing --regid farthing --clear-groups /usr/local/bin/farthing-node init "$1"; }

# restore DIR WORK CLUSTER-ID ADDRESS BACKUP-RESTORE-ARGUMENTS... reads NAME=VALUE pairs from standard input.
restore() {
  while IFS= read -rd '' variable; do export "${variable?}"; done
  install -d -m 0700 "$2"
  rm -rf "$2/data"
  result=$(FARTHING_NODE_DIR=$2/data FARTHING_NODE_ID=1 FARTHING_NODE_CLUSTER_ID=$3 FARTHING_NODE_CERTIFICATES=/etc/farthing/certs \
    FARTHING_NODE_CLIENT_ADDRESS=$4:4001 FARTHING_NODE_PEER_ADDRESS=$4:4002 \
    /usr/local/bin/farthing -o json backup restore --into-node "${@:5}") || { echo "$result" >&2; exit 1; }
  chown -R farthing:farthing "$2/data"
  chmod 0700 "$2/data"
  mv -T "$2/data" "$1"
  sync -f "$1"
  rm -rf "$1".restoring-????????
  report restored report "$result"
}

"$@"
