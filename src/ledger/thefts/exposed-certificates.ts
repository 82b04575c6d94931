import type { App } from '../apps/app-types.ts';
import type { Cert } from '../domains/cert-types.ts';
import { isOrdered } from '../domains/certificate-duties.ts';
import { wildcardDuties, wildcardFailure } from '../https/https-duties.ts';
import { isRehearsal, REHEARSAL_HINT } from '../settings/standing.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';
import { isExposed, type Exposed } from './exposed.ts';

type NextStep = Pick<Exposed, 'by' | 'hint'>;

const CREATING: NextStep = { by: 'kith', hint: 'Kith is creating a new one' };
const ORDERING: NextStep = { by: 'kith', hint: 'Kith orders a new one once it has a new account' };
const CLOSING: NextStep = {
  by: 'kith',
  hint: 'Kith is asking the certificate authority to close the account. If that authority is gone, choose another: `kith certs:issuer:set --agree --directory URL`',
};
const HELD_BACK = byOwner(`A rehearsal does not contact the certificate authority. ${REHEARSAL_HINT}`);
const WATCH = byOwner(
  'They can stay valid until they expire, because Kith tries to revoke only those in use. Look up your domains in the Certificate Transparency logs, and ask the authority to revoke the others',
);
const TRUST_ANEW = byOwner(
  "Delete Kith's old roots from your devices and from Docker's certs.d, and install the new ones: see `kith certs:cluster`. Other users of the CLI run `kith login HOST --fingerprint SHA256`, with the fingerprint from `kith cluster`",
);

/** The authorities, certificates and related credentials whose keys a stolen host has. */
export function exposedCertificates(view: View): readonly Exposed[] {
  if (view.thefts === undefined) return [];
  const { ca, acme } = view;
  const { domain, wildcard, hook } = view.https;
  const entry = (name: string, sealed: Sealed | null | undefined, step: NextStep): readonly Exposed[] =>
    sealed != null && isExposed(view, sealed) ? [{ name, sealed, ...step }] : [];
  const apps = [...view.apps.values()].filter(({ destroyed }) => !destroyed);
  const setHook = `kith certs:dns:set ${hook?.zones.join(',')}`;
  return [
    ...entry("the cluster's certificate authority", ca?.key, CREATING),
    ...entry(`the certificate authority of "${domain?.name}"`, domain?.authority?.key, CREATING),
    // Kith cannot see who still trusts them, so this stays until the owner dismisses it.
    ...entry('the old root certificates on your devices', ca?.firstKey, TRUST_ANEW),
    ...entry('the account for automatic certificates', acme?.key, isRehearsal(view) ? HELD_BACK : CLOSING),
    ...entry('earlier automatic certificates', standIn(view, 'certificates', acme?.since), WATCH),
    ...entry(`the certificate for "*.${domain?.name}"`, wildcard?.pair.key, wildcardStep(view)),
    ...entry(
      "the DNS hook's URL",
      hook?.url,
      byOwner(`Give the webhook a new secret, then run \`${setHook} --webhook URL\``),
    ),
    ...entry(
      'the credentials in the program dns-hook',
      hook?.url === null ? standIn(view, 'dns-hook', hook.setAt) : null,
      byOwner(`Change them at your DNS provider and on every host, then run \`${setHook} --command\``),
    ),
    ...apps.flatMap((app) =>
      [...app.certs.values()].flatMap((cert) =>
        entry(`the certificate "${cert.name}" of "${app.name}"`, cert.key, certificateStep(view, app, cert)),
      ),
    ),
  ];
}

/** A stand-in for a secret that the view does not hold, if it existed before a stolen host was removed. */
function standIn({ thefts, members }: View, mark: string, since: number | undefined): Sealed | null {
  const isOlder = thefts?.hosts
    .keys()
    .some((host) => (since ?? Infinity) <= (members.get(host)?.since.ms ?? 0));
  return isOlder === true ? new TextEncoder().encode(mark) : null;
}

function wildcardStep(view: View): NextStep {
  if (isRehearsal(view)) return HELD_BACK;
  const canOrder = wildcardDuties(view).length > 0 && wildcardFailure(view) === null;
  return canOrder ? ORDERING : byOwner('Kith cannot order a new one. See `kith certs:cluster`');
}

function certificateStep(view: View, app: App, { acm, name }: Cert): NextStep {
  if (acm === null) {
    return byOwner(
      `Get one with a new key, run \`kith certs:update CRT KEY --name ${name} -a ${app.name}\`, and have the old one revoked`,
    );
  }
  if (isRehearsal(view)) return HELD_BACK;
  const domain = app.domains.values().find((each) => each.domain === acm);
  const hasFailed = (app.acm.domains.get(acm)?.failure?.at ?? 0) > (view.acme?.setAt ?? 0);
  const canOrder = app.acm.on && domain !== undefined && isOrdered(view, app, domain) && !hasFailed;
  return canOrder ? ORDERING : byOwner(`Kith cannot order a new one. See \`kith certs:auto -a ${app.name}\``);
}

function byOwner(hint: string): NextStep {
  return { by: 'owner', hint };
}
