import { archOfKey } from '../../stacks.ts';
import type { Telling } from './event-types.ts';
import { added, change, did, forViewers, keysOf, setOrRemoved, tell, turned, type Tellers } from './words.ts';

export const CLUSTER_TELLERS = {
  'outage.record': ({ absences }, { author }) =>
    absences.map((absence): Telling => ({ type: 'outage', words: [], report: { ...absence, by: author } })),
  'incident.record': ({ incidents }, { author }) =>
    incidents.map((incident): Telling => ({ type: 'incident', words: [], record: { incident, by: author } })),
  'event.note': ({ about, text, lost, tookMs }) => ({
    ...(lost === undefined ? did('note', change`${text}`) : { ...tell('failover')`${text}`, lost }),
    ...(about !== null && { app: about }),
    ...(tookMs !== undefined && { tookMs }),
  }),
  'cluster.found': () => forViewers(did('found', change`Created the cluster`)),
  'cluster.format': () =>
    forViewers(tell('update', 'good')`Turned on the features of the new version of Kith`),
  'member.admit': ({ peer }, { author }) =>
    peer === author ? null : forViewers(did('join', change`${{ host: peer }} joined the cluster`)),
  'member.remove': ({ peer }) => forViewers(change`Removed the host ${{ host: peer }}`),
  'invite.create': () => change`Created an invite for a host`,
  'theft.report': ({ peer }) => tell('change', 'warning')`Reported ${{ host: peer }} as stolen`,
  'theft.dismiss': () => change`Dismissed a warning about exposed secrets`,
  'theft.key': null,
  'theft.ready': null,
  'key.rotate': (_body, { parents }) => (parents.length === 0 ? null : change`Set a new data key`),
  'ca.set': () => change`Replaced the cluster's certificate authority`,
  'safeguard.set': ({ name, isOn }) => change`${turned(isOn)} the setting ${name}`,

  'upgrade.set': ({ target }) =>
    forViewers(
      target === null
        ? tell('update')`Cancelled the upgrade of Kith`
        : tell('update')`Began the upgrade to Kith ${target.version}`,
    ),
  'upgrade.report': ({ peer: host, report: { stage } }) => {
    if (stage === 'failed')
      return forViewers(tell('update', 'error')`The upgrade of Kith failed on ${{ host }}`);
    return stage === 'done' ? forViewers(tell('update', 'good')`Upgraded Kith on ${{ host }}`) : null;
  },
  'step.choose': ({ step, choice: { tag } }) =>
    change`${{ ordered: 'Asked for', declined: 'Declined', open: 'Reopened' }[tag]} the upgrade step ${step}`,
  'step.end': ({ step, failure }) =>
    failure === null ? null : tell('update', 'warning')`The upgrade step ${step} failed`,
  'upgrade.key': ({ key }) => change`${setOrRemoved(key)} the key that must sign upgrades`,
  'stack.set': ({ name, arch }) =>
    forViewers(tell('update')`Stored the stack ${name} for ${archOfKey(arch)}`),
  'stack.order': null,
  'stack.check': null,

  'user.set': ({ user, role }) =>
    forViewers(role === null ? change`Removed the user ${user}` : change`Gave ${user} the role ${role}`),
  // Each sign-in makes a session's token.
  'token.create': ({ user, session }) => (session === undefined ? change`Created a token for ${user}` : null),
  'token.update': () => change`Changed a token`,
  'token.revoke': (_body, { actor }) => (actor === undefined ? null : change`Revoked a token`),
  'credential.set': ({ user, id, verifier }) =>
    id === 'invitation' && verifier === null
      ? change`Used or withdrew the invitation of ${user}`
      : change`${setOrRemoved(verifier)} a password, passkey or invitation of ${user}`,
  // Choosing a first password writes this too, for the link that it has used.
  'issued.end': () => change`Ended links or logins that were used up, replaced or revoked`,

  'network.allow': ({ network, isAllowed }) =>
    change`${isAllowed ? 'Allowed' : 'Refused'} URLs in the network ${network}`,
  'address.set': ({ address, isSet }) => forViewers(change`${added(isSet)} the address ${address}`),
  'zone.set': ({ zone, user, isSet }) =>
    change`${added(isSet)} the zone ${zone}${user === null ? '' : ` for ${user}`}`,
  'web.ports': ({ ports }) => change`${setOrRemoved(ports)} the cluster's web ports`,
  'logs.retention': () => change`Set how long logs are kept`,
  'https.set': () => change`Changed the cluster's domain or its certificate`,
  'https.issue': () => change`Installed a certificate for the cluster's domain`,
  'https.fail': null,
  'acme.set': () => change`Changed the account for automatic certificates`,
  'acme.dns': ({ hook }) => change`${setOrRemoved(hook)} the hook for DNS challenges`,
  'folder.set': ({ name, host, place }) => change`${added(place !== null)} the folder ${name} on ${{ host }}`,
  'folder.backups': ({ name, isOn }) =>
    change`Turned ${isOn ? 'on' : 'off'} the backups of the folder ${name}`,
  'image.registry': ({ host, access }) => change`${setOrRemoved(access)} the access to the registry ${host}`,
  'provider.set': ({ provider }) => ({
    ...change`Configured the add-on provider ${provider}`,
    isOfServer: true,
  }),
  'provider.remove': ({ provider }) => change`Removed the add-on provider ${provider}`,
  'notify.add': () => change`Added a notification channel`,
  'notify.heartbeat': () => change`Added a heartbeat`,
  'notify.remove': () => change`Removed a notification channel`,
  'notify.told': null,

  'pipeline.set': ({ name }) => change`Saved the pipeline ${name}`,
  'pipeline.remove': () => change`Destroyed a pipeline`,
  'pipeline.config': ({ stage, config }) => change`Changed a pipeline's ${stage} vars: ${keysOf(config)}`,
  'pipeline.review': ({ review }) => change`${turned(review !== null)} a pipeline's review apps`,
  'promotion.create': null,

  'site.set': (_body, { actor }) => (actor === undefined ? null : change`Changed the link to a site`),
  'site.key': null,
  'site.order': null,
  'rollout.plan': () => change`Changed the plan of a rollout`,
  'rollout.vars': ({ config }) => change`Changed a site's config vars: ${keysOf(config)}`,
  'rollout.begin': () => forViewers(tell('deploy')`Began a rollout to sites`),
  'rollout.step': ({ progress }) =>
    ({
      rolling: null,
      halted: forViewers(tell('deploy', 'error')`A rollout to sites halted`),
      done: forViewers(tell('deploy')`A rollout to sites passed its last wave`),
    })[progress.tag],
} satisfies Partial<Tellers>;
