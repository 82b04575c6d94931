export const WATCH_SETTING = 'fs.inotify.max_user_watches';
export const WATCH_SETTING_PATH = '/proc/sys/fs/inotify/max_user_watches';
/** Linux's default grows with memory up to this value, so it never lowers that. Only watches in use take memory. */
export const WATCHES_WANTED = 1_048_576;
