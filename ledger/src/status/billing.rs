//! Outcomes that only billing commands have.

statuses! {
    /// The outcome of a billing command. Numbers from 1 to 999 are those of the account or transfer that failed.
    #[non_exhaustive]
    BillingStatus {
        /// It was applied.
        Ok = 0, "ok";
        /// The key was used before, and nothing changed.
        Repeated = 1000, "repeated";
        /// The command cannot be decoded or breaks a limit.
        Malformed = 1001, "malformed";
        /// There is no such transfer to refund.
        OriginalNotFound = 1002, "original_not_found";
        /// The original is a hold, a void or a refund.
        NotRefundable = 1003, "not_refundable";
        /// The refunds would add up to more than the original moved.
        ExceedsRefundable = 1004, "exceeds_refundable";
        /// Another account has the name.
        NameTaken = 1005, "name_taken";
        /// The account was opened with another name, description, metadata or limit.
        ExistsWithDifferentDetails = 1006, "exists_with_different_details";
        /// There is no such account.
        AccountNotFound = 1007, "account_not_found";
        /// The account has another name.
        NameAlreadySet = 1008, "name_already_set";
        /// The account is not at the expected version.
        VersionMismatch = 1009, "version_mismatch";
        /// An overdraft needs `debits_must_not_exceed_credits`.
        AccountHasNoLimit = 1010, "account_has_no_limit";
        /// The merged metadata would break a limit.
        MetadataTooLarge = 1011, "metadata_too_large";
        /// There is no such payment stream.
        StreamNotFound = 1012, "stream_not_found";
        /// A closed stream can only be settled.
        StreamClosed = 1013, "stream_closed";
        /// The account to close still has funds.
        AccountNotEmpty = 1020, "account_not_empty";
        /// Open holds reserve funds of the account to close.
        AccountHasHolds = 1021, "account_has_holds";
        /// A closed account cannot be frozen, and one that was created closed cannot change at all.
        AccountClosed = 1022, "account_closed";
        /// Only a frozen account can be unfrozen.
        AccountNotFrozen = 1023, "account_not_frozen";
        /// Only a closed account can be reopened.
        AccountNotClosed = 1024, "account_not_closed";
        /// The wallet has no such grant, or the grant has ended.
        GrantNotFound = 1030, "grant_not_found";
        /// The wallet has 16 unexpired grants that are not fully spent.
        TooManyGrants = 1031, "too_many_grants";
        /// The grant would already have expired.
        ExpiryInPast = 1032, "expiry_in_past";
        /// There is no limit for this spender and period.
        LimitNotFound = 1033, "limit_not_found";
        /// Risk scoring denied the payment.
        RiskDenied = 1040, "risk_denied";
        /// Risk scoring asked for a manual review.
        RiskReview = 1041, "risk_review";
        /// The scorer could not read the payment's accounts.
        RiskNotScored = 1042, "risk_not_scored";
        /// An edge declined the payment for a cap of its allowance.
        OverCap = 1043, "over_cap";
        /// The account to close pays or receives a stream that is not closed and settled.
        AccountHasStreams = 1050, "account_has_streams";
    }
}
