import { remembered } from '../../lib/collections/remembered.ts';
import { headOf } from '../key-id.ts';
import type { View } from '../view.ts';
import { basicLogins } from './basic-logins.ts';
import { exposedCertificates } from './exposed-certificates.ts';
import { exposedDatabases } from './exposed-databases.ts';
import { exposedSettings } from './exposed-settings.ts';
import { isExposed, secretId, type Exposed } from './exposed.ts';

/** Entries that stand for one value share their id. */
export type ExposedSecret = Omit<Exposed, 'sealed'> & { readonly id: string };

const exposedIn = remembered((view: View): readonly Exposed[] => [
  ...exposedCertificates(view),
  ...exposedDatabases(view),
  ...exposedSettings(view),
]);

/** The `headOf` each exposed value in use, dismissed or not. People also reuse the secrets of earlier backups. */
export const exposedHeads = remembered((view: View): ReadonlySet<string> => {
  const { schedules, runs } = view.backups;
  const passphrases = [...schedules.values(), ...runs.map(({ file }) => file)]
    .flatMap((each) => each?.passphrase ?? [])
    .filter((sealed) => isExposed(view, sealed));
  return new Set([...exposedIn(view).map(({ sealed }) => sealed), ...passphrases].map(headOf));
});

/** What is left to do after a theft. */
export function exposedSecrets(view: View): readonly ExposedSecret[] {
  const { thefts } = view;
  if (thefts === undefined) return [];
  const logins = [...view.apps.values()].flatMap((app) =>
    basicLogins(app)
      .filter(({ mark }) => thefts.logins.has(mark))
      .map(({ name, mark }): ExposedSecret => ({
        id: secretId(view, mark),
        name: `the basic-auth password of ${name} for "${app.name}"`,
        by: 'owner',
        hint: `The thief can test guesses against its hash. Run \`kith routing:set basic-auth:USER=PASSWORD -a ${app.name}\``,
      })),
  );
  const sealedOnes = exposedIn(view).map(({ sealed, ...rest }) => ({
    id: secretId(view, headOf(sealed)),
    ...rest,
  }));
  return [...exposedHosts(view), ...sealedOnes, ...logins].filter(
    ({ id, by }) => by === 'kith' || !thefts.dismissed.has(id),
  );
}

function exposedHosts(view: View): readonly ExposedSecret[] {
  return [...view.members.values()]
    .filter(({ peer, state }) => state === 'member' && view.thefts?.identities.has(peer) === true)
    .map(({ peer, name }) => ({
      id: secretId(view, peer),
      name: `the key of the host "${name}", in backups of the cluster from before Kith 0.3.0`,
      by: 'owner',
      hint: "End the thief's access to the backups' target now, and dismiss this. If they may have fetched a backup, drain this host, remove it with --stolen, and install it again",
    }));
}
