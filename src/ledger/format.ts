/** The version of the data that this agent writes: see `docs/internals/formats.md`. */
export const FORMAT = 24;
/** The first release of that format. */
export const FIRST_RELEASE = '0.25.0';
/** This agent works beside agents back to this format. */
export const OLDEST_FORMAT = 23;
/** The last release of that format. */
export const OLDEST_RELEASE = '0.24.0';
/** The first version that dumps and restores the data of destroyed add-ons. */
export const FORMAT_WITH_DUMPS = 2;
/** The first version that deploys apps from connected repositories. */
export const FORMAT_WITH_REPOSITORIES = 3;
/** The first version that runs jobs, backups, notifications and upgrades. */
export const FORMAT_WITH_UPKEEP = 4;
/** The first version that applies container settings. */
export const FORMAT_WITH_CONTAINERS = 5;
/** The first version that pulls images from registries. */
export const FORMAT_WITH_PULLS = 5;
/** The first version that keeps pushed images and runs a different image per process type. */
export const FORMAT_WITH_REGISTRY = 5;
/** The first version that exchanges facts as deltas. */
export const FORMAT_WITH_DELTAS = 5;
/** The first version that reads the ledger as a stream when it joins. */
export const FORMAT_WITH_STREAMED_JOINS = 5;
/** The first version that gives dynos service names. */
export const FORMAT_WITH_GROUPS = 5;
/** The first version that mounts a volume in several process types or apps. */
export const FORMAT_WITH_SHARES = 5;
/** The first version that runs health checks. */
export const FORMAT_WITH_HEALTH_CHECKS = 5;
/** Older agents would run paused jobs. */
export const FORMAT_WITH_JOB_PAUSES = 5;
/** The first version that enforces safeguards. */
export const FORMAT_WITH_SAFEGUARDS = 6;

/** Placement ranks peers as if their exiting dynos had already exited. */
export const FORMAT_WITH_STEADY_RANKS = 5;
/** The first version that reads a git history from several bundles. */
export const FORMAT_WITH_BUNDLE_CHAINS = 5;
/** The first version that takes turns to write, and asks before it starts a release command. */
export const FORMAT_WITH_TURNS = 6;
/** The first version that fills config vars into the words of a command. */
export const FORMAT_WITH_SEALED_WORDS = 6;
/** The first version that holds floating addresses, answers to local names, publishes ports and enforces routing rules. */
export const FORMAT_WITH_WAYS_IN = 7;
/** The first version that sets up database servers, gives them followers and keeps their history. */
export const FORMAT_WITH_FOLLOWERS = 8;
/** The first version that keeps mirrors of volumes and backs them up with restic. */
export const FORMAT_WITH_MIRRORS = 9;
/** The first version that gives containers privileges, host folders and memory without a size. */
export const FORMAT_WITH_PRIVILEGES = 10;
/** The first version that records the outcome of deploys, and builds an app from a folder of its repository. */
export const FORMAT_WITH_OUTCOMES = 11;
/** The first version that verifies copies, and keeps a former follower until its successor is complete. */
export const FORMAT_WITH_VERIFIED_COPIES = 12;
/** The first version whose router gives chunked bodies a length. */
export const FORMAT_WITH_BUFFERING = 13;
/** The first version in which `[skip ci]` is a setting. */
export const FORMAT_WITH_SKIP_SETTING = 13;
/** The first version with the container settings `extra_hosts`, `host_ports` and `docker_defaults`. */
export const FORMAT_WITH_EXTRA_HOSTS = 13;
/** A host rebuilds the indexes of any PostgreSQL whose volume comes from another architecture. */
export const FORMAT_WITH_INDEX_MARKS = 14;
/** The host of a database server builds its scripts again if they were built for another architecture. */
export const FORMAT_WITH_SERVER_REBUILDS = 13;
/** The first version that makes and runs variants of a slug for other architectures. */
export const FORMAT_WITH_VARIANTS = 14;
/** The first version in which devices and shared files can equal root. */
export const FORMAT_WITH_STRICT_ROOT = 14;
/** The first version that replaces the secrets of a stolen host. */
export const FORMAT_WITH_THEFTS = 14;
/** The first version that states its format when it joins, and refuses joiners that are too old. */
export const FORMAT_WITH_CHECKED_JOINS = 13;
/** The first version that backs up the files that exist only between two readings of a volume. */
export const FORMAT_WITH_FILE_WATCHES = 13;
/** The first version that hides a database server's output from viewers. */
export const FORMAT_WITH_HIDDEN_LOGS = 13;
/** The first version that gives each Redis add-on a server of its own. */
export const FORMAT_WITH_SEPARATE_REDIS = 14;
/** The first version that announces which peers are near it. */
export const FORMAT_WITH_NEARNESS = 15;
/** The first version that links clusters as sites. */
export const FORMAT_WITH_SITES = 15;
/** The first version that keeps Compose projects, and updates them with a way back. */
export const FORMAT_WITH_PROJECTS = 15;
/** The first version that protects data by the cluster's policy, and tests backups by restoring them. */
export const FORMAT_WITH_PROTECTION = 15;
/** The first version that lists, reads and writes single files of volumes, backups and kept data. */
export const FORMAT_WITH_FILE_ACCESS = 15;
/** The first version that records events for the timeline. */
export const FORMAT_WITH_EVENTS = 15;
/** The first version that starts a one-off dyno or job without its image's entrypoint on request. */
export const FORMAT_WITH_SKIPPED_ENTRYPOINTS = 15;
/** The first version whose router compresses responses and changes their headers. */
export const FORMAT_WITH_RESPONSE_RULES = 16;
/** The first version that sends one heartbeat for all idle mirrors of a pair of hosts. */
export const FORMAT_WITH_HEARTBEATS = 16;
/** Placement prefers the host of an app's database for its only dyno. */
export const FORMAT_WITH_NEAR_DATABASES = 16;
/** The first version that connects to a channel's receiver on request, without sending a message. */
export const FORMAT_WITH_PROBED_CHANNELS = 17;
/** The first version in which the voters of a mirror's roles grant the volume's lease. */
export const FORMAT_WITH_PLEDGES = 17;
/** The first version that moves volumes and databases back to their home. */
export const FORMAT_WITH_HOMES = 17;
/** The first version in which every agent tells another how far it has got. */
export const FORMAT_WITH_PROGRESS = 17;
/** The first version that runs a database shell on the slug of the database's server. */
export const FORMAT_WITH_DATABASE_SHELLS = 18;
/** The first version that runs an image from a Dockerfile on the port that it exposes. */
export const FORMAT_WITH_EXPOSED_PORTS = 18;
/** The first version that knows the safeguard `heroku-push`. */
export const FORMAT_WITH_HEROKU_PUSH = 18;
/** The first version that gives a Redis add-on database 0, and then lets no other add-on share its server. */
export const FORMAT_WITH_REDIS_DATABASE_ZERO = 19;
/** The first version that restores destroyed apps, judges a release by its answers, and searches and changes files. */
export const FORMAT_WITH_WAYS_BACK = 20;
/** The first version with which an office repairs its sites. */
export const FORMAT_WITH_SITE_REPAIRS = 20;
/** The first version that needs no messages for each idle volume. */
export const FORMAT_WITH_QUIET_REST = 21;
/** The first version that runs images before it has a stack. */
export const FORMAT_WITH_HELPER_IMAGE = 21;
/** The first version that applies the steps that finish an upgrade. */
export const FORMAT_WITH_UPGRADE_STEPS = 21;
/** The first version that serves the last live release until a newer one is live. */
export const FORMAT_WITH_FALLBACKS = 22;
/** The first version that runs a restore point's job on the host of its data. */
export const FORMAT_WITH_JOB_HOSTS = 22;
/** The first version that applies `stop_timeout` and `boot_timeout` to slugs. */
export const FORMAT_WITH_SLUG_TIMEOUTS = 22;
/** The first version that finds data outside volumes, and makes volumes from it. */
export const FORMAT_WITH_DYNO_DATA = 22;
/** Older agents neither list nor send heartbeats to outside monitors. */
export const FORMAT_WITH_MONITORS = 22;
/** The first version that tries the ports of a host that tests itself. */
export const FORMAT_WITH_KNOCKS = 22;
/** The first version that starts every dyno on the cluster's current stack, and renews that stack. */
export const FORMAT_WITH_PATCHES = 22;
/** The first version in which vars and scaling overrule the last live release, and a live release can have a warning. */
export const FORMAT_WITH_LAST_WORD = 23;
/** The first version that stores a database server as one tar in a restic snapshot. */
export const FORMAT_WITH_TAR_SNAPSHOTS = 23;
/** The first version that backs up host folders. */
export const FORMAT_WITH_FOLDER_BACKUPS = 23;
/** The first version with the setting `loopback`, and with `port` for slugs. */
export const FORMAT_WITH_SLUG_PORTS = 23;
/** The first version that puts the data of an ended dyno into the trash. */
export const FORMAT_WITH_DYNO_TRASH = 23;
/** The first version that applies the routing rule `deny`. */
export const FORMAT_WITH_DENY = 23;
/** The first version with exact restores, and with safe defaults in place of warnings. */
export const FORMAT_WITH_SAFE_DEFAULTS = 24;
