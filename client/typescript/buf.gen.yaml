version: v2
clean: true
inputs:
  - directory: ../../proto/proto
    exclude_paths: [../../proto/proto/farthing/peer, ../../proto/proto/farthing/v1/events.proto, ../../proto/proto/farthing/v1/relay.proto]
  - directory: proto
plugins:
  - local: node_modules/.bin/protoc-gen-ts_proto
    out: src/wire
    strategy: all
    opt:
      - forceLong=bigint
      - importSuffix=.js
      - outputJsonMethods=false
      - outputServices=false
      - removeEnumPrefix=true
      - unrecognizedEnum=false
      - useExactTypes=false
      - useMapType=true
