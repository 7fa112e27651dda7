//! The tables as diesel sees them. Generated from the migrations; change those, then run
//! `JUDGE_RELAY_UPDATE_SCHEMA=1 cargo test schema_matches_the_migrations`. Not a place for anything written by hand.

diesel::table! {
    accepted_submissions (tenant, problem_id, user_id, submitted_at, submission_id) {
        tenant -> Text,
        problem_id -> Text,
        user_id -> Text,
        submitted_at -> Timestamptz,
        submission_id -> Uuid,
        contest_id -> Nullable<Text>,
        course_id -> Nullable<Text>,
        accepted_at -> Timestamptz,
        counts -> Bool,
        is_reconstructed -> Bool,
        is_imported -> Bool,
    }
}

diesel::table! {
    actor_orders (id) {
        id -> Uuid,
        instance_id -> Uuid,
        actor -> Text,
        what -> Text,
        ordered_by -> Text,
        ordered_at -> Timestamptz,
        obeyed_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    api_tokens (token_hash) {
        token_hash -> Bytea,
        name -> Text,
        tenant -> Text,
        role -> Text,
        created_at -> Timestamptz,
        revoked_at -> Nullable<Timestamptz>,
        place -> Int2,
        last_used_at -> Nullable<Timestamptz>,
        shared_controls -> Bool,
        expires_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    archive_queue (id) {
        id -> Int8,
        line -> Text,
        queued_at -> Timestamptz,
    }
}

diesel::table! {
    archive_switch (is_on) {
        is_on -> Bool,
    }
}

diesel::table! {
    controller_reports (only_row) {
        only_row -> Bool,
        polled_at -> Nullable<Timestamptz>,
        report -> Nullable<Jsonb>,
        error -> Nullable<Text>,
    }
}

diesel::table! {
    controller_state (only_row) {
        only_row -> Bool,
        last_heard_at -> Nullable<Timestamptz>,
        probed_at -> Nullable<Timestamptz>,
        clock_offset_ms -> Nullable<Int8>,
        failing -> Array<Uuid>,
        failing_since -> Nullable<Timestamptz>,
        recovered_at -> Nullable<Timestamptz>,
        state -> Text,
        model -> Jsonb,
        started_until -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    counter_moves (id) {
        id -> Uuid,
        moved_at -> Timestamptz,
        tenants -> Array<Text>,
        user_ids -> Array<Text>,
        problem_ids -> Array<Text>,
        contest_ids -> Array<Text>,
        course_ids -> Array<Text>,
        submits -> Array<Int4>,
        accepts -> Array<Int4>,
        eligible -> Array<Int4>,
    }
}

diesel::table! {
    cutover_rules (tenant) {
        tenant -> Text,
        live_from -> Nullable<Timestamptz>,
        contests -> Array<Text>,
        percent -> Int4,
        verdict_order -> Array<Text>,
        rolled_back_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    data_losses (id) {
        id -> Uuid,
        after_number -> Int8,
        lost_from -> Nullable<Timestamptz>,
        lost_until -> Timestamptz,
        found_at -> Timestamptz,
        is_confirmed -> Bool,
        searched_at -> Nullable<Timestamptz>,
        resent -> Int8,
        acknowledged_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    dead_letters (id) {
        id -> Uuid,
        boundary -> Text,
        cause_class -> Text,
        message -> Text,
        submission_id -> Nullable<Uuid>,
        generation -> Nullable<Int4>,
        event_id -> Nullable<Uuid>,
        stream -> Nullable<Text>,
        stream_id -> Nullable<Text>,
        payload -> Nullable<Bytea>,
        created_at -> Timestamptz,
        resolved_at -> Nullable<Timestamptz>,
        resolved_by -> Nullable<Text>,
        resolution -> Nullable<Text>,
        summary -> Text,
    }
}

diesel::table! {
    enqueue_bindings (role, tenant) {
        role -> Oid,
        tenant -> Text,
    }
}

diesel::table! {
    event_log (position) {
        position -> Int8,
        id -> Uuid,
        tenant -> Text,
        aggregatetype -> Text,
        aggregateid -> Text,
        #[sql_name = "type"]
        type_ -> Text,
        payload -> Jsonb,
        sequence -> Int8,
        schema_version -> Int4,
        occurred_at -> Timestamptz,
        logged_at -> Timestamptz,
    }
}

diesel::table! {
    event_log_held (submission_id, sequence, event_id) {
        submission_id -> Uuid,
        sequence -> Int8,
        event_id -> Uuid,
    }
}

diesel::table! {
    event_log_queue (transaction_id, number) {
        transaction_id -> Int8,
        number -> Int8,
        outbox_ids -> Nullable<Array<Uuid>>,
        id -> Nullable<Uuid>,
        tenant -> Nullable<Text>,
        aggregatetype -> Nullable<Text>,
        aggregateid -> Nullable<Text>,
        #[sql_name = "type"]
        type_ -> Nullable<Text>,
        payload -> Nullable<Jsonb>,
        sequence -> Nullable<Int8>,
        schema_version -> Nullable<Int4>,
        occurred_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    event_log_start (only_row) {
        only_row -> Bool,
        position -> Int8,
        id -> Uuid,
        logged_at -> Timestamptz,
    }
}

diesel::table! {
    event_replay_items (replay_id, submission_id) {
        replay_id -> Uuid,
        submission_id -> Uuid,
        from_sequence -> Int8,
        state -> Text,
        is_own -> Bool,
    }
}

diesel::table! {
    event_replays (id) {
        id -> Uuid,
        tenant -> Text,
        reason -> Nullable<Text>,
        created_by -> Text,
        created_at -> Timestamptz,
        selection -> Jsonb,
        problem_id -> Nullable<Text>,
        from_at -> Timestamptz,
        until_at -> Timestamptz,
        idempotency_key -> Nullable<Text>,
        body_hash -> Nullable<Bytea>,
        state -> Text,
        cursor_at -> Nullable<Timestamptz>,
        cursor_id -> Nullable<Uuid>,
        selected_at -> Nullable<Timestamptz>,
        event_count -> Int8,
        updated_at -> Timestamptz,
        finished_at -> Nullable<Timestamptz>,
        is_selecting_own -> Bool,
        own_cursor_at -> Nullable<Timestamptz>,
        own_cursor_id -> Nullable<Uuid>,
    }
}

diesel::table! {
    expired_periods (tenant) {
        tenant -> Text,
        first_at -> Timestamptz,
        last_at -> Timestamptz,
    }
}

diesel::table! {
    feed_readers (tenant, name) {
        tenant -> Text,
        name -> Text,
        position -> Int8,
        seen_at -> Timestamptz,
    }
}

diesel::table! {
    first_accepts (tenant, scope_kind, scope_id, user_id, problem_id) {
        tenant -> Text,
        scope_kind -> Text,
        scope_id -> Text,
        user_id -> Text,
        problem_id -> Text,
        accepted_count -> Int4,
        first_accepted_at -> Timestamptz,
    }
}

diesel::table! {
    imported_submissions (tenant, external_id) {
        tenant -> Text,
        external_id -> Text,
        submission_id -> Uuid,
        identity_hash -> Int8,
        result_hash -> Int8,
        request_hash -> Nullable<Int8>,
        imported_at -> Timestamptz,
    }
}

diesel::table! {
    instance_actors (instance_id) {
        instance_id -> Uuid,
        reported_at -> Timestamptz,
        drills -> Bool,
        actors -> Jsonb,
    }
}

diesel::table! {
    instances (instance_id) {
        instance_id -> Uuid,
        hostname -> Text,
        version -> Text,
        started_at -> Timestamptz,
        heartbeat_at -> Timestamptz,
        troubles -> Jsonb,
    }
}

diesel::table! {
    journey_statistics (span_seconds, from_at, lane, stage) {
        span_seconds -> Int4,
        from_at -> Timestamptz,
        lane -> Text,
        stage -> Text,
        passed -> Int8,
        failed -> Int8,
        histogram -> Array<Int8>,
    }
}

diesel::table! {
    journey_statistics_mark (only_row) {
        only_row -> Bool,
        counted_until -> Timestamptz,
        noted_until -> Timestamptz,
    }
}

diesel::table! {
    judge_attempts (judge_id) {
        judge_id -> Uuid,
        submission_id -> Uuid,
        generation -> Int4,
        purpose -> Text,
        event_id -> Nullable<Uuid>,
        stream_id -> Nullable<Text>,
        instance_id -> Nullable<Uuid>,
        state -> Text,
        close_reason -> Nullable<Text>,
        is_rescue -> Bool,
        http_status -> Nullable<Int4>,
        answer -> Nullable<Text>,
        started_at -> Timestamptz,
        answered_at -> Nullable<Timestamptz>,
        answer_ms -> Nullable<Int4>,
        progress -> Nullable<Text>,
        progress_at -> Nullable<Timestamptz>,
        finished_at -> Nullable<Timestamptz>,
        deadline_at -> Timestamptz,
        running_limit_ms -> Nullable<Int4>,
        finish_hash -> Nullable<Bytea>,
        duplicate_count -> Int4,
        conflict_count -> Int4,
        is_graced -> Bool,
        overtaken_at -> Nullable<Timestamptz>,
        refunded_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    judge_requests (submission_id, generation) {
        submission_id -> Uuid,
        generation -> Int4,
        body -> Text,
        case_count -> Nullable<Int4>,
        cpu_time_ms -> Nullable<Int4>,
        compile_time_ms -> Nullable<Int4>,
    }
}

diesel::table! {
    judging_event_subscriptions (tenant, subscriber) {
        tenant -> Text,
        subscriber -> Text,
        expires_at -> Timestamptz,
    }
}

diesel::table! {
    lane_clocks (lane) {
        lane -> Text,
        virtual_tag -> Int8,
    }
}

diesel::table! {
    lanes (name) {
        name -> Text,
        weight -> Int4,
        in_flight_cap -> Nullable<Int4>,
        reserve -> Int4,
        paused -> Bool,
        position -> Int4,
        updated_at -> Timestamptz,
    }
}

diesel::table! {
    ledger (only_row) {
        only_row -> Bool,
        committed -> Int8,
        judged -> Int8,
        parked -> Int8,
        cancelled -> Int8,
    }
}

diesel::table! {
    ledger_moves (id) {
        id -> Uuid,
        committed -> Int8,
        judged -> Int8,
        parked -> Int8,
        cancelled -> Int8,
    }
}

diesel::table! {
    missing_submissions (submission_id) {
        submission_id -> Uuid,
        loss_id -> Uuid,
        found_in -> Text,
        tenant -> Nullable<Text>,
        external_id -> Nullable<Text>,
    }
}

diesel::table! {
    names (tenant, kind, id, version) {
        tenant -> Text,
        kind -> Text,
        id -> Text,
        version -> Int8,
        name -> Nullable<Text>,
        search_text -> Nullable<Text>,
    }
}

diesel::table! {
    operator_actions (id) {
        id -> Uuid,
        actor -> Text,
        action -> Text,
        target -> Text,
        outcome -> Text,
        details -> Jsonb,
        at -> Timestamptz,
        tenant -> Nullable<Text>,
    }
}

diesel::table! {
    outbox_events (event_id) {
        event_id -> Uuid,
        aggregate_type -> Text,
        aggregate_id -> Uuid,
        aggregate_sequence -> Int8,
        generation -> Int4,
        destination -> Text,
        event_type -> Text,
        schema_version -> Int2,
        cause -> Text,
        fair_tag -> Int8,
        payload -> Jsonb,
        headers -> Jsonb,
        occurred_at -> Timestamptz,
        available_at -> Timestamptz,
        claimed_by -> Nullable<Uuid>,
        claimed_at -> Nullable<Timestamptz>,
        claim_until -> Nullable<Timestamptz>,
        claim_fence -> Int8,
        published_at -> Nullable<Timestamptz>,
        stream_id -> Nullable<Text>,
        superseded_at -> Nullable<Timestamptz>,
        quarantined_at -> Nullable<Timestamptz>,
        attempt_count -> Int4,
        last_error -> Nullable<Text>,
        replay -> Int4,
        written_by -> Nullable<Int8>,
    }
}

diesel::table! {
    outbox_repairs (id) {
        id -> Uuid,
        event_id -> Uuid,
        repaired_at -> Timestamptz,
        repaired_by -> Text,
        reason -> Nullable<Text>,
        payload_before -> Jsonb,
        payload_after -> Jsonb,
    }
}

diesel::table! {
    own_aggregates (tenant, aggregate_type, aggregate_id) {
        tenant -> Text,
        aggregate_type -> Text,
        aggregate_id -> Text,
        aggregate_key -> Uuid,
        last_sequence -> Int8,
    }
}

diesel::table! {
    own_events (event_id) {
        event_id -> Uuid,
        serial -> Int8,
        tenant -> Text,
        aggregate_type -> Text,
        aggregate_id -> Text,
        aggregate_key -> Uuid,
        sequence -> Int8,
        event_type -> Text,
        schema_version -> Int4,
        payload -> Jsonb,
        payload_bytes -> Int4,
        idempotency_key -> Nullable<Text>,
        content_hash -> Nullable<Bytea>,
        occurred_at -> Timestamptz,
        state -> Text,
        changed_at -> Timestamptz,
        last_error -> Nullable<Text>,
    }
}

diesel::table! {
    problem_stats (tenant, problem_id) {
        tenant -> Text,
        problem_id -> Text,
        submits -> Int8,
        accepts -> Int8,
    }
}

diesel::table! {
    processed_events (consumer_name, event_id) {
        consumer_name -> Text,
        event_id -> Uuid,
        processed_at -> Timestamptz,
    }
}

diesel::table! {
    rejudge_batches (id) {
        id -> Uuid,
        tenant -> Text,
        reason -> Nullable<Text>,
        created_by -> Text,
        created_at -> Timestamptz,
        selection -> Jsonb,
        patch -> Nullable<Text>,
        lane -> Text,
        open_max -> Int4,
        state -> Text,
        selected_until -> Nullable<Uuid>,
        selected_at -> Nullable<Timestamptz>,
        item_count -> Int4,
        updated_at -> Timestamptz,
        finished_at -> Nullable<Timestamptz>,
        idempotency_key -> Nullable<Text>,
        body_hash -> Nullable<Bytea>,
        is_shadow -> Bool,
        repeat -> Int4,
    }
}

diesel::table! {
    rejudge_items (batch_id, submission_id) {
        batch_id -> Uuid,
        submission_id -> Uuid,
        state -> Text,
        generation -> Nullable<Int4>,
        verdict_before -> Nullable<Text>,
        verdict_after -> Nullable<Text>,
        message -> Nullable<Text>,
        updated_at -> Timestamptz,
        shadow_id -> Nullable<Uuid>,
        earlier_verdicts -> Array<Text>,
    }
}

diesel::table! {
    rejudge_keys (tenant, idempotency_key) {
        tenant -> Text,
        idempotency_key -> Text,
        submission_id -> Uuid,
        body_hash -> Bytea,
        generation -> Nullable<Int4>,
        created_at -> Timestamptz,
    }
}

diesel::table! {
    restored_events (event_id) {
        event_id -> Uuid,
        restored_at -> Timestamptz,
    }
}

diesel::table! {
    results (id) {
        id -> Uuid,
        judge_id -> Uuid,
        submission_id -> Uuid,
        generation -> Int4,
        disposition -> Text,
        reason -> Nullable<Text>,
        body -> Bytea,
        body_hash -> Bytea,
        report -> Nullable<Jsonb>,
        report_sanitised -> Bool,
        via -> Text,
        received_at -> Timestamptz,
        applied_at -> Timestamptz,
        verdict_order -> Nullable<Array<Text>>,
    }
}

diesel::table! {
    scope_user_stats (tenant, scope_kind, scope_id, user_id) {
        tenant -> Text,
        scope_kind -> Text,
        scope_id -> Text,
        user_id -> Text,
        submits -> Int8,
        accepts -> Int8,
    }
}

diesel::table! {
    storage_samples (slot) {
        slot -> Text,
        bytes -> Int8,
        growth -> Nullable<Float8>,
        capacity -> Nullable<Int8>,
        sampled_at -> Timestamptz,
    }
}

diesel::table! {
    stream_losses (id) {
        id -> Uuid,
        stream -> Text,
        what -> Text,
        found_at -> Timestamptz,
        recovered_at -> Nullable<Timestamptz>,
        due_again -> Nullable<Int4>,
    }
}

diesel::table! {
    stream_marks (destination) {
        destination -> Text,
        settled_until -> Timestamptz,
        history -> Nullable<Text>,
        history_seen_at -> Nullable<Timestamptz>,
        replaced_histories -> Jsonb,
    }
}

diesel::table! {
    submission_changes (id) {
        id -> Int8,
        tenant -> Text,
        day -> Timestamptz,
        contest_id -> Text,
        state -> Text,
        verdict -> Text,
        delta -> Int8,
        submission_ids -> Array<Uuid>,
    }
}

diesel::table! {
    submission_counts (tenant, day, contest_id, state, verdict) {
        tenant -> Text,
        day -> Timestamptz,
        contest_id -> Text,
        state -> Text,
        verdict -> Text,
        total -> Int8,
    }
}

diesel::table! {
    submission_keys (tenant, idempotency_key) {
        tenant -> Text,
        idempotency_key -> Text,
        mode -> Text,
        submitted_at -> Nullable<Timestamptz>,
        cancelled_at -> Nullable<Timestamptz>,
        old_verdict -> Nullable<Text>,
        old_time_ms -> Nullable<Int8>,
        old_memory_bytes -> Nullable<Int8>,
        old_judged_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    submission_search (tenant, submission_id) {
        tenant -> Text,
        submission_id -> Uuid,
        user_id -> Text,
        problem_id -> Text,
        contest_id -> Nullable<Text>,
        language -> Nullable<Text>,
        search_text -> Text,
        tokens -> Array<Int4>,
    }
}

diesel::table! {
    submissions (id) {
        id -> Uuid,
        tenant -> Text,
        idempotency_key -> Text,
        body_hash -> Bytea,
        external_id -> Nullable<Text>,
        user_id -> Text,
        problem_id -> Text,
        contest_id -> Nullable<Text>,
        course_id -> Nullable<Text>,
        lane -> Text,
        fair_tag -> Int8,
        state -> Text,
        generation -> Int4,
        last_generation -> Int4,
        verdict_generation -> Nullable<Int4>,
        verdict_judge_id -> Nullable<Uuid>,
        verdict -> Nullable<Text>,
        time_max_ms -> Nullable<Int8>,
        time_total_ms -> Nullable<Int8>,
        memory_max_bytes -> Nullable<Int8>,
        judged_at -> Nullable<Timestamptz>,
        counted_verdict -> Nullable<Text>,
        last_sequence -> Int8,
        attempts_used -> Int4,
        rescues_used -> Int4,
        created_at -> Timestamptz,
        updated_at -> Timestamptz,
        swept_sequence -> Int8,
        swept_at -> Nullable<Timestamptz>,
        content_hash -> Nullable<Bytea>,
        excluded_at -> Nullable<Timestamptz>,
        exclusion_reason -> Nullable<Text>,
    }
}

diesel::table! {
    sweeps (kind) {
        kind -> Text,
        cursor_at -> Nullable<Timestamptz>,
        cursor_id -> Nullable<Uuid>,
        removed -> Int8,
        keep_days -> Nullable<Int4>,
        swept_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    uncounted_submissions (id) {
        id -> Uuid,
        lane -> Text,
        created_at -> Timestamptz,
    }
}

diesel::table! {
    user_stats (tenant, user_id) {
        tenant -> Text,
        user_id -> Text,
        submits -> Int8,
        accepts -> Int8,
    }
}

diesel::table! {
    version_changes (at) {
        at -> Timestamptz,
        version -> Text,
    }
}

diesel::table! {
    watermarks (number) {
        number -> Int8,
        system -> Int8,
        timeline -> Int8,
        written_at -> Timestamptz,
    }
}

diesel::table! {
    webhook_deliveries (endpoint_id, position) {
        endpoint_id -> Uuid,
        position -> Int8,
        event_id -> Uuid,
        aggregate_type -> Text,
        aggregate_id -> Text,
        state -> Text,
        due_at -> Nullable<Timestamptz>,
        requests -> Int4,
        attempts_used -> Int4,
        successes_seen -> Nullable<Int8>,
        history -> Jsonb,
    }
}

diesel::table! {
    webhook_endpoints (id) {
        id -> Uuid,
        tenant -> Text,
        name -> Text,
        url -> Text,
        event_types -> Array<Text>,
        details -> Bool,
        secrets -> Jsonb,
        position -> Int8,
        health -> Jsonb,
        leases -> Jsonb,
        next_step_at -> Nullable<Timestamptz>,
        disabled_reason -> Nullable<Text>,
        last_attempt -> Nullable<Jsonb>,
        test_id -> Nullable<Uuid>,
        test_result -> Nullable<Jsonb>,
        expired -> Int8,
        created_at -> Timestamptz,
        deleted_at -> Nullable<Timestamptz>,
    }
}

diesel::table! {
    withdrawn_jobs (judge_id) {
        judge_id -> Uuid,
    }
}

diesel::joinable!(actor_orders -> instances (instance_id));
diesel::joinable!(event_replay_items -> event_replays (replay_id));
diesel::joinable!(instance_actors -> instances (instance_id));
diesel::joinable!(judge_attempts -> submissions (submission_id));
diesel::joinable!(judge_requests -> submissions (submission_id));
diesel::joinable!(lane_clocks -> lanes (lane));
diesel::joinable!(missing_submissions -> data_losses (loss_id));
diesel::joinable!(rejudge_batches -> lanes (lane));
diesel::joinable!(rejudge_items -> rejudge_batches (batch_id));
diesel::joinable!(submissions -> lanes (lane));
diesel::joinable!(webhook_deliveries -> webhook_endpoints (endpoint_id));

diesel::allow_tables_to_appear_in_same_query!(
    accepted_submissions,
    actor_orders,
    api_tokens,
    archive_queue,
    archive_switch,
    controller_reports,
    controller_state,
    counter_moves,
    cutover_rules,
    data_losses,
    dead_letters,
    enqueue_bindings,
    event_log,
    event_log_held,
    event_log_queue,
    event_log_start,
    event_replay_items,
    event_replays,
    expired_periods,
    feed_readers,
    first_accepts,
    imported_submissions,
    instance_actors,
    instances,
    journey_statistics,
    journey_statistics_mark,
    judge_attempts,
    judge_requests,
    judging_event_subscriptions,
    lane_clocks,
    lanes,
    ledger,
    ledger_moves,
    missing_submissions,
    names,
    operator_actions,
    outbox_events,
    outbox_repairs,
    own_aggregates,
    own_events,
    problem_stats,
    processed_events,
    rejudge_batches,
    rejudge_items,
    rejudge_keys,
    restored_events,
    results,
    scope_user_stats,
    storage_samples,
    stream_losses,
    stream_marks,
    submission_changes,
    submission_counts,
    submission_keys,
    submission_search,
    submissions,
    sweeps,
    uncounted_submissions,
    user_stats,
    version_changes,
    watermarks,
    webhook_deliveries,
    webhook_endpoints,
    withdrawn_jobs,
);
