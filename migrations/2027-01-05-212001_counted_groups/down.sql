-- The copies go with their column.
select;
