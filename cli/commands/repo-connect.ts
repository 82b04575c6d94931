import { defineCommand } from '../lib/line/command.ts';
import { poll } from '../lib/api/poll.ts';
import { describeStatus, showSetUp } from '../lib/deploys/push/repository.ts';
import { changeLayout } from '../lib/deploys/push/layout.ts';

const LOOK_MS = 60_000;

export default defineCommand({
  ofApp: true,
  args: { url: { is: 'required', summary: 'https://…, ssh://… or git@HOST:PATH' } },
  flags: {
    branch: {
      short: 'b',
      value: 'BRANCH',
      summary: "branch to deploy (default: the repository's default branch)",
    },
    folder: { value: 'PATH', summary: "the app's folder in a monorepo, as with builds:set" },
    token: {
      value: 'TOKEN',
      summary: 'git host access token, used for private HTTPS repositories and commit statuses',
    },
  },
  details:
    "Deploys the branch's latest commit now, and each new commit within about a minute (within seconds if you add a webhook). For an SSH URL, prints a deploy key that you must add to the repository.",
  examples: [
    'kith repo:connect https://github.com/me/blog.git --branch main',
    'kith repo:connect git@git.example.com:me/blog.git',
  ],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const path = `/kith${await context.appPath('/repository')}` as const;
    if (flags.folder !== undefined) await changeLayout(context, [`folder=${flags.folder}`]);
    const made = await screen.progress(`Connecting ${screen.app(await context.app())}`, () =>
      api.put(path, {
        url: args.url,
        branch: flags.branch ?? null,
        token: flags.token ?? null,
      }),
    );
    // Do not wait if there is a deploy key: the repository is unreadable until the user adds it.
    const seen =
      made.deploy_key !== null
        ? made
        : await screen.progress(
            `Checking ${made.url}`,
            () =>
              poll(
                async () => {
                  const now = await api.get(path);
                  return now.status === 'waiting' ? null : now;
                },
                {
                  everyMs: world.pollMs,
                  withinMs: LOOK_MS,
                  lateMessage: 'No peer has checked the repository yet',
                  hint: 'Check progress with `kith repo -a APP`',
                },
              ),
            describeStatus,
          );
    if (screen.isJson) return screen.json(seen);
    showSetUp(screen, seen);
    return seen.status === 'unreachable' ? 1 : 0;
  },
});
