from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class Role(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    ROLE_UNSPECIFIED: _ClassVar[Role]
    ROLE_LEADER: _ClassVar[Role]
    ROLE_FOLLOWER: _ClassVar[Role]
    ROLE_LEARNER: _ClassVar[Role]
    ROLE_CANDIDATE: _ClassVar[Role]
    ROLE_STARTING: _ClassVar[Role]

class MemberRole(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    MEMBER_ROLE_UNSPECIFIED: _ClassVar[MemberRole]
    MEMBER_ROLE_VOTER: _ClassVar[MemberRole]
    MEMBER_ROLE_LEARNER: _ClassVar[MemberRole]
ROLE_UNSPECIFIED: Role
ROLE_LEADER: Role
ROLE_FOLLOWER: Role
ROLE_LEARNER: Role
ROLE_CANDIDATE: Role
ROLE_STARTING: Role
MEMBER_ROLE_UNSPECIFIED: MemberRole
MEMBER_ROLE_VOTER: MemberRole
MEMBER_ROLE_LEARNER: MemberRole

class AcceptTimeRequest(_message.Message):
    __slots__ = ("step_max_ms",)
    STEP_MAX_MS_FIELD_NUMBER: _ClassVar[int]
    step_max_ms: int
    def __init__(self, step_max_ms: _Optional[int] = ...) -> None: ...

class AcceptTimeReply(_message.Message):
    __slots__ = ("step_ms",)
    STEP_MS_FIELD_NUMBER: _ClassVar[int]
    step_ms: int
    def __init__(self, step_ms: _Optional[int] = ...) -> None: ...

class SetAddressRequest(_message.Message):
    __slots__ = ("node_id", "client_address", "peer_address")
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    client_address: str
    peer_address: str
    def __init__(self, node_id: _Optional[int] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ...) -> None: ...

class Member(_message.Message):
    __slots__ = ("id", "client_address", "peer_address", "role")
    ID_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    id: int
    client_address: str
    peer_address: str
    role: MemberRole
    def __init__(self, id: _Optional[int] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ..., role: _Optional[_Union[MemberRole, str]] = ...) -> None: ...

class Vote(_message.Message):
    __slots__ = ("term", "node_id", "committed")
    TERM_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_FIELD_NUMBER: _ClassVar[int]
    term: int
    node_id: int
    committed: bool
    def __init__(self, term: _Optional[int] = ..., node_id: _Optional[int] = ..., committed: bool = ...) -> None: ...

class StatusRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class StatusReply(_message.Message):
    __slots__ = ("cluster_id", "node_id", "role", "term", "vote", "leader_id", "leader_address", "client_address", "peer_address", "members", "last_log_index", "durable_log_index", "committed_index", "applied_index", "state_durable_index", "snapshot_index", "purged_index", "version", "feature_level", "uptime_s", "rss_bytes", "disk_bytes", "disk_free_bytes", "election_count", "account_count", "transfer_count", "clock_timestamp", "alarms", "requests_in_flight", "state_bytes", "log_bytes", "scrub_period_s", "scrub_finished_unix_s", "scrub_took_s", "scrub_bytes", "suspect", "connections", "peer_connections", "feature_level_max")
    CLUSTER_ID_FIELD_NUMBER: _ClassVar[int]
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    ROLE_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    VOTE_FIELD_NUMBER: _ClassVar[int]
    LEADER_ID_FIELD_NUMBER: _ClassVar[int]
    LEADER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    LAST_LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    DURABLE_LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    COMMITTED_INDEX_FIELD_NUMBER: _ClassVar[int]
    APPLIED_INDEX_FIELD_NUMBER: _ClassVar[int]
    STATE_DURABLE_INDEX_FIELD_NUMBER: _ClassVar[int]
    SNAPSHOT_INDEX_FIELD_NUMBER: _ClassVar[int]
    PURGED_INDEX_FIELD_NUMBER: _ClassVar[int]
    VERSION_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_FIELD_NUMBER: _ClassVar[int]
    UPTIME_S_FIELD_NUMBER: _ClassVar[int]
    RSS_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_BYTES_FIELD_NUMBER: _ClassVar[int]
    DISK_FREE_BYTES_FIELD_NUMBER: _ClassVar[int]
    ELECTION_COUNT_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_COUNT_FIELD_NUMBER: _ClassVar[int]
    CLOCK_TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    ALARMS_FIELD_NUMBER: _ClassVar[int]
    REQUESTS_IN_FLIGHT_FIELD_NUMBER: _ClassVar[int]
    STATE_BYTES_FIELD_NUMBER: _ClassVar[int]
    LOG_BYTES_FIELD_NUMBER: _ClassVar[int]
    SCRUB_PERIOD_S_FIELD_NUMBER: _ClassVar[int]
    SCRUB_FINISHED_UNIX_S_FIELD_NUMBER: _ClassVar[int]
    SCRUB_TOOK_S_FIELD_NUMBER: _ClassVar[int]
    SCRUB_BYTES_FIELD_NUMBER: _ClassVar[int]
    SUSPECT_FIELD_NUMBER: _ClassVar[int]
    CONNECTIONS_FIELD_NUMBER: _ClassVar[int]
    PEER_CONNECTIONS_FIELD_NUMBER: _ClassVar[int]
    FEATURE_LEVEL_MAX_FIELD_NUMBER: _ClassVar[int]
    cluster_id: str
    node_id: int
    role: Role
    term: int
    vote: Vote
    leader_id: int
    leader_address: str
    client_address: str
    peer_address: str
    members: _containers.RepeatedCompositeFieldContainer[Member]
    last_log_index: int
    durable_log_index: int
    committed_index: int
    applied_index: int
    state_durable_index: int
    snapshot_index: int
    purged_index: int
    version: str
    feature_level: int
    uptime_s: int
    rss_bytes: int
    disk_bytes: int
    disk_free_bytes: int
    election_count: int
    account_count: int
    transfer_count: int
    clock_timestamp: int
    alarms: _containers.RepeatedScalarFieldContainer[str]
    requests_in_flight: int
    state_bytes: int
    log_bytes: int
    scrub_period_s: int
    scrub_finished_unix_s: int
    scrub_took_s: int
    scrub_bytes: int
    suspect: str
    connections: Connections
    peer_connections: Connections
    feature_level_max: int
    def __init__(self, cluster_id: _Optional[str] = ..., node_id: _Optional[int] = ..., role: _Optional[_Union[Role, str]] = ..., term: _Optional[int] = ..., vote: _Optional[_Union[Vote, _Mapping]] = ..., leader_id: _Optional[int] = ..., leader_address: _Optional[str] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ..., members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ..., last_log_index: _Optional[int] = ..., durable_log_index: _Optional[int] = ..., committed_index: _Optional[int] = ..., applied_index: _Optional[int] = ..., state_durable_index: _Optional[int] = ..., snapshot_index: _Optional[int] = ..., purged_index: _Optional[int] = ..., version: _Optional[str] = ..., feature_level: _Optional[int] = ..., uptime_s: _Optional[int] = ..., rss_bytes: _Optional[int] = ..., disk_bytes: _Optional[int] = ..., disk_free_bytes: _Optional[int] = ..., election_count: _Optional[int] = ..., account_count: _Optional[int] = ..., transfer_count: _Optional[int] = ..., clock_timestamp: _Optional[int] = ..., alarms: _Optional[_Iterable[str]] = ..., requests_in_flight: _Optional[int] = ..., state_bytes: _Optional[int] = ..., log_bytes: _Optional[int] = ..., scrub_period_s: _Optional[int] = ..., scrub_finished_unix_s: _Optional[int] = ..., scrub_took_s: _Optional[int] = ..., scrub_bytes: _Optional[int] = ..., suspect: _Optional[str] = ..., connections: _Optional[_Union[Connections, _Mapping]] = ..., peer_connections: _Optional[_Union[Connections, _Mapping]] = ..., feature_level_max: _Optional[int] = ...) -> None: ...

class Connections(_message.Message):
    __slots__ = ("limit", "open", "refused", "expired", "accept_failures")
    LIMIT_FIELD_NUMBER: _ClassVar[int]
    OPEN_FIELD_NUMBER: _ClassVar[int]
    REFUSED_FIELD_NUMBER: _ClassVar[int]
    EXPIRED_FIELD_NUMBER: _ClassVar[int]
    ACCEPT_FAILURES_FIELD_NUMBER: _ClassVar[int]
    limit: int
    open: int
    refused: int
    expired: int
    accept_failures: int
    def __init__(self, limit: _Optional[int] = ..., open: _Optional[int] = ..., refused: _Optional[int] = ..., expired: _Optional[int] = ..., accept_failures: _Optional[int] = ...) -> None: ...

class DigestRequest(_message.Message):
    __slots__ = ("at_index",)
    AT_INDEX_FIELD_NUMBER: _ClassVar[int]
    at_index: int
    def __init__(self, at_index: _Optional[int] = ...) -> None: ...

class DigestReply(_message.Message):
    __slots__ = ("index", "digest")
    INDEX_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    index: int
    digest: bytes
    def __init__(self, index: _Optional[int] = ..., digest: _Optional[bytes] = ...) -> None: ...

class TransferLeaderRequest(_message.Message):
    __slots__ = ("to",)
    TO_FIELD_NUMBER: _ClassVar[int]
    to: int
    def __init__(self, to: _Optional[int] = ...) -> None: ...

class TransferLeaderReply(_message.Message):
    __slots__ = ("leader_id", "term")
    LEADER_ID_FIELD_NUMBER: _ClassVar[int]
    TERM_FIELD_NUMBER: _ClassVar[int]
    leader_id: int
    term: int
    def __init__(self, leader_id: _Optional[int] = ..., term: _Optional[int] = ...) -> None: ...

class AllotNodeIdRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class AllotNodeIdReply(_message.Message):
    __slots__ = ("node_id",)
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    def __init__(self, node_id: _Optional[int] = ...) -> None: ...

class AddLearnerRequest(_message.Message):
    __slots__ = ("node_id", "client_address", "peer_address")
    NODE_ID_FIELD_NUMBER: _ClassVar[int]
    CLIENT_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    PEER_ADDRESS_FIELD_NUMBER: _ClassVar[int]
    node_id: int
    client_address: str
    peer_address: str
    def __init__(self, node_id: _Optional[int] = ..., client_address: _Optional[str] = ..., peer_address: _Optional[str] = ...) -> None: ...

class ChangeVotersRequest(_message.Message):
    __slots__ = ("add", "remove")
    ADD_FIELD_NUMBER: _ClassVar[int]
    REMOVE_FIELD_NUMBER: _ClassVar[int]
    add: _containers.RepeatedScalarFieldContainer[int]
    remove: _containers.RepeatedScalarFieldContainer[int]
    def __init__(self, add: _Optional[_Iterable[int]] = ..., remove: _Optional[_Iterable[int]] = ...) -> None: ...

class MembersReply(_message.Message):
    __slots__ = ("members",)
    MEMBERS_FIELD_NUMBER: _ClassVar[int]
    members: _containers.RepeatedCompositeFieldContainer[Member]
    def __init__(self, members: _Optional[_Iterable[_Union[Member, _Mapping]]] = ...) -> None: ...

class VerifyRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class VerifyReply(_message.Message):
    __slots__ = ("progress", "report")
    PROGRESS_FIELD_NUMBER: _ClassVar[int]
    REPORT_FIELD_NUMBER: _ClassVar[int]
    progress: VerifyProgress
    report: VerifyReport
    def __init__(self, progress: _Optional[_Union[VerifyProgress, _Mapping]] = ..., report: _Optional[_Union[VerifyReport, _Mapping]] = ...) -> None: ...

class VerifyProgress(_message.Message):
    __slots__ = ("phase", "rows_checked", "rows_total")
    PHASE_FIELD_NUMBER: _ClassVar[int]
    ROWS_CHECKED_FIELD_NUMBER: _ClassVar[int]
    ROWS_TOTAL_FIELD_NUMBER: _ClassVar[int]
    phase: str
    rows_checked: int
    rows_total: int
    def __init__(self, phase: _Optional[str] = ..., rows_checked: _Optional[int] = ..., rows_total: _Optional[int] = ...) -> None: ...

class VerifyReport(_message.Message):
    __slots__ = ("ok", "index", "digest", "checks", "ledgers", "account_count", "transfer_count", "pending_count")
    OK_FIELD_NUMBER: _ClassVar[int]
    INDEX_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    LEDGERS_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_COUNT_FIELD_NUMBER: _ClassVar[int]
    PENDING_COUNT_FIELD_NUMBER: _ClassVar[int]
    ok: bool
    index: int
    digest: bytes
    checks: _containers.RepeatedCompositeFieldContainer[VerifyCheck]
    ledgers: _containers.RepeatedCompositeFieldContainer[LedgerTotals]
    account_count: int
    transfer_count: int
    pending_count: int
    def __init__(self, ok: bool = ..., index: _Optional[int] = ..., digest: _Optional[bytes] = ..., checks: _Optional[_Iterable[_Union[VerifyCheck, _Mapping]]] = ..., ledgers: _Optional[_Iterable[_Union[LedgerTotals, _Mapping]]] = ..., account_count: _Optional[int] = ..., transfer_count: _Optional[int] = ..., pending_count: _Optional[int] = ...) -> None: ...

class VerifyCheck(_message.Message):
    __slots__ = ("name", "ok", "rows_checked", "findings")
    NAME_FIELD_NUMBER: _ClassVar[int]
    OK_FIELD_NUMBER: _ClassVar[int]
    ROWS_CHECKED_FIELD_NUMBER: _ClassVar[int]
    FINDINGS_FIELD_NUMBER: _ClassVar[int]
    name: str
    ok: bool
    rows_checked: int
    findings: _containers.RepeatedScalarFieldContainer[str]
    def __init__(self, name: _Optional[str] = ..., ok: bool = ..., rows_checked: _Optional[int] = ..., findings: _Optional[_Iterable[str]] = ...) -> None: ...

class LedgerTotals(_message.Message):
    __slots__ = ("ledger", "currency", "scale", "account_count", "debits_posted", "credits_posted", "debits_pending", "credits_pending")
    LEDGER_FIELD_NUMBER: _ClassVar[int]
    CURRENCY_FIELD_NUMBER: _ClassVar[int]
    SCALE_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    DEBITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    CREDITS_POSTED_FIELD_NUMBER: _ClassVar[int]
    DEBITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    CREDITS_PENDING_FIELD_NUMBER: _ClassVar[int]
    ledger: int
    currency: str
    scale: int
    account_count: int
    debits_posted: str
    credits_posted: str
    debits_pending: str
    credits_pending: str
    def __init__(self, ledger: _Optional[int] = ..., currency: _Optional[str] = ..., scale: _Optional[int] = ..., account_count: _Optional[int] = ..., debits_posted: _Optional[str] = ..., credits_posted: _Optional[str] = ..., debits_pending: _Optional[str] = ..., credits_pending: _Optional[str] = ...) -> None: ...

class SnapshotRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class SnapshotReply(_message.Message):
    __slots__ = ("index",)
    INDEX_FIELD_NUMBER: _ClassVar[int]
    index: int
    def __init__(self, index: _Optional[int] = ...) -> None: ...

class CompactRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class CompactReply(_message.Message):
    __slots__ = ("bytes_before", "bytes_after")
    BYTES_BEFORE_FIELD_NUMBER: _ClassVar[int]
    BYTES_AFTER_FIELD_NUMBER: _ClassVar[int]
    bytes_before: int
    bytes_after: int
    def __init__(self, bytes_before: _Optional[int] = ..., bytes_after: _Optional[int] = ...) -> None: ...

class BackupFile(_message.Message):
    __slots__ = ("name", "length", "crc32c")
    NAME_FIELD_NUMBER: _ClassVar[int]
    LENGTH_FIELD_NUMBER: _ClassVar[int]
    CRC32C_FIELD_NUMBER: _ClassVar[int]
    name: str
    length: int
    crc32c: int
    def __init__(self, name: _Optional[str] = ..., length: _Optional[int] = ..., crc32c: _Optional[int] = ...) -> None: ...

class BackupRequest(_message.Message):
    __slots__ = ("held", "held_source")
    HELD_FIELD_NUMBER: _ClassVar[int]
    HELD_SOURCE_FIELD_NUMBER: _ClassVar[int]
    held: _containers.RepeatedCompositeFieldContainer[BackupFile]
    held_source: str
    def __init__(self, held: _Optional[_Iterable[_Union[BackupFile, _Mapping]]] = ..., held_source: _Optional[str] = ...) -> None: ...

class BackupReply(_message.Message):
    __slots__ = ("header", "chunk")
    HEADER_FIELD_NUMBER: _ClassVar[int]
    CHUNK_FIELD_NUMBER: _ClassVar[int]
    header: BackupHeader
    chunk: BackupChunk
    def __init__(self, header: _Optional[_Union[BackupHeader, _Mapping]] = ..., chunk: _Optional[_Union[BackupChunk, _Mapping]] = ...) -> None: ...

class BackupHeader(_message.Message):
    __slots__ = ("source", "manifest", "files", "log_index", "sequence", "timestamp", "digest", "account_count", "transfer_count")
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    MANIFEST_FIELD_NUMBER: _ClassVar[int]
    FILES_FIELD_NUMBER: _ClassVar[int]
    LOG_INDEX_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    DIGEST_FIELD_NUMBER: _ClassVar[int]
    ACCOUNT_COUNT_FIELD_NUMBER: _ClassVar[int]
    TRANSFER_COUNT_FIELD_NUMBER: _ClassVar[int]
    source: str
    manifest: bytes
    files: _containers.RepeatedCompositeFieldContainer[BackupFile]
    log_index: int
    sequence: int
    timestamp: int
    digest: bytes
    account_count: int
    transfer_count: int
    def __init__(self, source: _Optional[str] = ..., manifest: _Optional[bytes] = ..., files: _Optional[_Iterable[_Union[BackupFile, _Mapping]]] = ..., log_index: _Optional[int] = ..., sequence: _Optional[int] = ..., timestamp: _Optional[int] = ..., digest: _Optional[bytes] = ..., account_count: _Optional[int] = ..., transfer_count: _Optional[int] = ...) -> None: ...

class BackupChunk(_message.Message):
    __slots__ = ("file", "offset", "data")
    FILE_FIELD_NUMBER: _ClassVar[int]
    OFFSET_FIELD_NUMBER: _ClassVar[int]
    DATA_FIELD_NUMBER: _ClassVar[int]
    file: int
    offset: int
    data: bytes
    def __init__(self, file: _Optional[int] = ..., offset: _Optional[int] = ..., data: _Optional[bytes] = ...) -> None: ...

class ArchiveRequest(_message.Message):
    __slots__ = ("from_index", "follow")
    FROM_INDEX_FIELD_NUMBER: _ClassVar[int]
    FOLLOW_FIELD_NUMBER: _ClassVar[int]
    from_index: int
    follow: bool
    def __init__(self, from_index: _Optional[int] = ..., follow: bool = ...) -> None: ...

class ArchiveReply(_message.Message):
    __slots__ = ("data", "last_index", "sequence", "timestamp")
    DATA_FIELD_NUMBER: _ClassVar[int]
    LAST_INDEX_FIELD_NUMBER: _ClassVar[int]
    SEQUENCE_FIELD_NUMBER: _ClassVar[int]
    TIMESTAMP_FIELD_NUMBER: _ClassVar[int]
    data: bytes
    last_index: int
    sequence: int
    timestamp: int
    def __init__(self, data: _Optional[bytes] = ..., last_index: _Optional[int] = ..., sequence: _Optional[int] = ..., timestamp: _Optional[int] = ...) -> None: ...

class RaiseFeatureLevelRequest(_message.Message):
    __slots__ = ("level",)
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    level: int
    def __init__(self, level: _Optional[int] = ...) -> None: ...

class RaiseFeatureLevelReply(_message.Message):
    __slots__ = ("level",)
    LEVEL_FIELD_NUMBER: _ClassVar[int]
    level: int
    def __init__(self, level: _Optional[int] = ...) -> None: ...
