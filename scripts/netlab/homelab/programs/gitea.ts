import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ADDRESS, mustHold, type Home, type Program } from '../home.ts';

const APP = 'gitea-server';
const LOGIN = ['-u', 'lab:lab-password'];
const REMOTE = `ssh://app@${ADDRESS}:222/lab/notes.git`;

export const gitea: Program = {
  about: 'Gitea takes pushes over SSH, and keeps its host key',
  programs: ['gitea', 'git', 'git-upload-pack', 'git-receive-pack', 'bash'],
  keeper: APP,
  async setUp(home) {
    const file = join(home.folder('clone'), 'key');
    await home.run('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', file);
    const key = { title: 'laptop', key: readFileSync(`${file}.pub`, 'utf8') };
    await home.visit(APP, '/api/v1/user/keys', ...LOGIN, '--json', JSON.stringify(key));
    await git(home, 'init');
    await git(
      home,
      '-c',
      'user.name=Lab',
      '-c',
      'user.email=lab@example.com',
      'commit',
      '--allow-empty',
      '-m',
      'Start',
    );
    await git(
      home,
      'config',
      'core.sshCommand',
      'ssh -F none -i key -o UserKnownHostsFile=known -o StrictHostKeyChecking=accept-new -o BatchMode=yes',
    );
  },
  async use(home, marks) {
    await git(home, 'push', REMOTE, `HEAD:refs/heads/${marks.at(-1)}`);
    mustHold(await git(home, 'ls-remote', REMOTE), ...marks);
    mustHold(await home.visit(APP, '/api/v1/repos/lab/notes/branches', ...LOGIN), ...marks);
  },
};

function git(home: Home, ...args: readonly string[]): Promise<string> {
  return home.run('git', '-C', home.folder('clone'), ...args);
}
