/*
 * All that this version sends, writes or does only for Kith 0.24.0. Once `OLDEST_FORMAT` rises above 23, delete this
 * file and whatever the type checker then reports.
 */

// Joins, upgrades and links

// Cluster settings

// Messages and facts

// Data

// Builds

// Releases and projects

// Routers and alarms

// Fields of the API

export {};
