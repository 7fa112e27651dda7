-- Arguments of `json_build_object`: the fields of batch `b` that both a list and a single read return.

'id', b.id,
'reason', b.reason,
'created_by', b.created_by,
'created_at', b.created_at,
'selection', b.selection,
'is_patched', b.patch is not null,
'lane', b.lane,
'open_max', b.open_max,
'state', b.state,
'is_shadow', b.is_shadow,
'repeat', b.repeat,
'selected_at', b.selected_at,
'item_count', b.item_count,
'updated_at', b.updated_at,
'finished_at', b.finished_at
