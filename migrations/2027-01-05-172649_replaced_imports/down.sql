alter table imported_submissions drop column is_replaced;
