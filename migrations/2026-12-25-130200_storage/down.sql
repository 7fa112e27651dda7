drop table storage_samples;
