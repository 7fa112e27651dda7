alter table journey_statistics drop column rejudged;
