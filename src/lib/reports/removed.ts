/** The message that a removed peer shows in its log, in responses to writes, and in `doctor`. */
export const REMOVED = {
  message: 'This host was removed from its cluster. It runs no dynos and accepts no changes',
  hint: 'To join again, run `kith invite` on a member and `kith join TOKEN` here, or `sudo kith service:install --join TOKEN` if Kith is a service. Until then, all data stays on this disk. Volume files are in the `volumes` folder of the data directory',
} as const;

/** The message that a peer shows when it detects that its data directory is a copy of another peer's. */
export function copyText({ name, api }: { readonly name: string; readonly api: string }) {
  return {
    message: `This host runs on a copy of the data directory of "${name}" at ${api}. The original remains the member; this host runs no dynos and accepts no changes`,
    hint: 'To add this host as a separate member, run `kith invite` on a member and `kith join TOKEN` here. Volume files stay on its disk',
  };
}
