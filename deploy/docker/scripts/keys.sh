# shellcheck shell=bash
# Functions that the scripts in this directory share.

refuse() {
  echo "error: $*" >&2
  exit 2
}

# identity_of NODE_KEYS: prints CLUSTER-ID/node/ID.
identity_of() {
  openssl x509 -in "$1/peers/certificate.pem" -noout -ext subjectAltName | grep -oE '[0-9a-f-]{36}/node/[0-9]+'
}

# copy_keys FROM TO: gives TO the same PEM files as FROM. Renaming keeps a running process from reading half a file.
copy_keys() {
  local file
  for file in "$1"/*.pem; do
    cmp -s "$file" "$2/${file##*/}" && continue
    install -D -m 0600 "$file" "$2/new"
    sync "$2/new"
    mv "$2/new" "$2/${file##*/}"
  done
  for file in "$2"/*.pem; do
    [[ -e $1/${file##*/} ]] || rm "$file"
  done
}

# copy_node_keys NODE_KEYS VOLUME: leaves VOLUME with the keys of this node and no other, linked as VOLUME/node.
copy_node_keys() {
  copy_keys "$1/clients" "$2/${1##*/}/clients"
  copy_keys "$1/peers" "$2/${1##*/}/peers"
  [[ $(readlink "$2/node") == "${1##*/}" ]] || ln -sfn "${1##*/}" "$2/node"
  find "$2" -maxdepth 1 -name 'node-*' ! -name "${1##*/}" -exec rm -r {} +
}
