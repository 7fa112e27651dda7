drop function enqueue_read_request, enqueue_field_problems, enqueue_is_url, enqueue_canonical, enqueue_path_step, enqueue_unmask, enqueue_mask;
