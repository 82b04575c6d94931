/*
 * The commands that renew a host's installation. People run them as root, so each takes its code from the admin's own
 * package or checkout, or from another host's `/opt/kith`. None reads the data directory, which the agent can write.
 */
import type { OldInstallation } from '../../lib/settings/installation.ts';

export type Renewal = { readonly command: string; readonly note: string };
export type RenewalKind = Exclude<OldInstallation, 'copy'>;

const WITH_FILE =
  'Get that package from the release or from your own build, put it on the host, and run the command in its folder';
const IN_CHECKOUT = 'Run the command in a checkout of the commit that you upgraded to';
const RESTART = 'Then stop the agent with SIGHUP, which keeps its apps running, and start it again';

/** @param build this agent's own, because nothing that another peer reports may become part of a command */
export function renewals(build: string): Readonly<Record<RenewalKind, Renewal>> {
  const [version] = build.split('+');
  return {
    units: { command: 'sudo kith service:install', note: 'The program is current, but its units are not' },
    deb: { command: `sudo apt install ./kith_${version}_$(dpkg --print-architecture).deb`, note: WITH_FILE },
    checkout: { command: 'npm run setup && sudo cli/kith service:install', note: IN_CHECKOUT },
    npm: {
      // The `kith` on the PATH is the service's old copy, and npm replaces that link only by force.
      command: `sudo npm install --global --force ./kith-${version}.tgz && sudo "$(sudo npm root --global)/kith/cli/kith" service:install`,
      note: WITH_FILE,
    },
    'bare-checkout': {
      command: 'npm run setup',
      note: `Bring the agent's checkout to the commit that you upgraded to, and run the command there. ${RESTART}`,
    },
    'bare-npm': {
      command: `sudo npm install --global ./kith-${version}.tgz`,
      note: `${WITH_FILE}. ${RESTART}`,
    },
    pushed: {
      command: 'kith peers:add USER@HOST',
      note: 'Run the command where `kith version` already shows the new version. Without SSH, install that version on the host as you first did',
    },
  };
}
