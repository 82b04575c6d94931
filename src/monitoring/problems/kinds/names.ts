import { isoTime } from '../../../lib/text/iso-time.ts';
import { digest } from '../../../ledger/codec.ts';
import { CLUSTER_ALARM, HOST_ALARM, REPAIR_MS } from '../alarm-rules.ts';
import type { Description, Given, Kinds } from '../problem-types.ts';

type ClusterCertificate = Given<'domain', { isPublic: boolean }>;
type Certificate = Readonly<{ expiresAt: number }> &
  (ClusterCertificate | Given<'app' | 'name', { isAutomatic: boolean; getsSuccessor?: boolean }>);
type Order = Given<'domain' | 'why', { app?: string; isHopeless?: boolean }>;
type ToldUrl = Given<
  'app' | 'project' | 'told' | 'best',
  { entry: string | undefined; reach: 'all' | 'hosts' | 'none' }
>;

export const NAME_KINDS = {
  certificate_expires: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'certificate.expires', topic: 'certificate', holdMs: 0 },
    explainedBy: ['certificate_not_ordered'],
    describe: (given: Certificate) => expiryText(given, 'expires'),
  },
  certificate_expired: {
    subject: 'app',
    severity: 'error',
    alarm: { event: 'certificate.expired', topic: 'certificate', holdMs: 0 },
    explainedBy: ['certificate_not_ordered'],
    describe: (given: Certificate) => ({ ...expiryText(given, 'expired'), hurtsVisitors: true }),
  },
  certificate_not_ordered: {
    subject: 'app',
    severity: 'warning',
    alarm: { event: 'certificate.failed', holdMs: REPAIR_MS },
    describe: orderText,
  },
  https_key_exposed: {
    subject: 'cluster',
    severity: 'warning',
    describe: ({ host, domain, isPublic }: Given<'host' | 'domain', { isPublic: boolean }>) => ({
      what: `The removed host "${host}" may still have the private key for "*.${domain}"`,
      ...rotation(isPublic),
    }),
  },
  app_url_outdated: {
    subject: 'app',
    severity: 'warning',
    describe: toldUrlText,
  },
  reserved_name_held: {
    subject: 'app',
    severity: 'warning',
    describe: ({ app, owner, domain, why, steps }: Given<'app' | 'owner' | 'domain' | 'why' | 'steps'>) => ({
      what: `The app "${app}" of ${owner} has "${domain}", but ${why}`,
      hint: steps,
    }),
  },
  service_name_taken: {
    subject: 'app',
    severity: 'warning',
    alarm: CLUSTER_ALARM,
    describe: ({ app, name, group }: Given<'app' | 'name' | 'group'>) => ({
      about: [name, app],
      what: `"${name}" does not reach "${app}"`,
      why: `an older app of the group "${group}" has that name`,
      hint: `See \`kith names --all\`, then rename one of them with \`kith names:set NAME -a ${app}\``,
    }),
  },
  local_name_taken: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, name, by, app }: Given<'host' | 'name' | 'by', { app: string | undefined }>) => ({
      about: [name],
      what: `"${name}" does not lead to this cluster`,
      why: `${by} has that name on the network of "${host}"`,
      hint: `Rename that device, or ${app === undefined ? 'open the dashboard with `kith dashboard`' : `the app: \`kith apps:rename NEW -a ${app}\``}. Kith tries the name again every minute`,
      ...(app !== undefined && { remedy: { type: 'rename_app', app } }),
    }),
  },
  local_names_silent: {
    subject: 'host',
    severity: 'warning',
    alarm: HOST_ALARM,
    describe: ({ host, link, why }: Given<'host' | 'link' | 'why'>) => ({
      about: [host],
      what: `"${host}" cannot answer for .local names on ${link}`,
      why,
      hint: 'Check that no program claims UDP port 5353 for itself. For Avahi, set disallow-other-stacks=no in /etc/avahi/avahi-daemon.conf',
    }),
  },
} as const satisfies Kinds;

function rotation(isPublic: boolean): Omit<Description, 'what'> {
  return {
    hint: `Replace it with \`kith certs:cluster:rotate\`${isPublic ? '' : ', then swap the profile on each device'}`,
    remedy: { type: 'rotate_https' },
  };
}

/** These are single events, so that senders whose clocks disagree cannot undo each other's messages. */
function expiryText(given: Certificate, stage: 'expires' | 'expired'): Description {
  const time = isoTime(given.expiresAt);
  const about = digest(certificateKey(given, stage, time));
  if ('domain' in given)
    return {
      about,
      what: `The certificate for "*.${given.domain}" ${stage} at ${time}`,
      ...rotation(given.isPublic),
    };
  const { app, name, isAutomatic, getsSuccessor = false } = given;
  const byHand = `\`kith certs:update CRT KEY --name ${name} -a ${app}\``;
  const ofUpload = getsSuccessor
    ? `Your upload stays in use until Kith has an automatic one: see \`kith certs:auto -a ${app}\`. Or replace it: ${byHand}`
    : `Replace it: ${byHand}`;
  return {
    about,
    what: `The certificate "${name}" of "${app}" ${stage} at ${time}`,
    hint: isAutomatic ? `See why it was not renewed: \`kith certs:auto -a ${app}\`` : ofUpload,
    remedy: { type: 'choose', app, what: 'certificate' },
  };
}

/** This is never shown, and must not change: the channels' records hold its digest. */
function certificateKey(given: Certificate, stage: string, time: string): string {
  return `The certificate ${'domain' in given ? `for "*.${given.domain}"` : `"${given.name}" of "${given.app}"`} ${stage} at ${time}`;
}

/** Without an app, the order is for the cluster domain. */
function orderText({ app, domain, why, isHopeless = false }: Order): Description {
  if (app === undefined)
    return {
      about: [`*.${domain}`],
      what: `No certificate could be ordered for "*.${domain}"`,
      why,
      hint: `Fix the cause, then retry with \`kith certs:cluster:add ${domain} --public\``,
      remedy: { type: 'order_wildcard', domain },
    };
  const found = {
    about: [domain, app],
    what: `No certificate could be ordered for "${domain}" of "${app}"`,
    why,
  };
  return isHopeless
    ? {
        ...found,
        severity: 'info',
        explainsNothing: true,
        hint: `Until then, the domain uses a certificate from the cluster's CA. List certificates with \`kith certs -a ${app}\``,
      }
    : {
        ...found,
        hint: `Fix the cause, then retry with \`kith certs:auto:refresh -a ${app}\``,
        remedy: { type: 'order_certificates', app },
      };
}

function toldUrlText({ app, project, entry, told, best, reach }: ToldUrl): Description {
  const said: Omit<Description, 'hint'> = {
    what: `The app "${app}" has the address ${best}, but its program was told ${told}`,
    detail: {
      all: 'That address still works',
      hosts: 'Its links and redirects fail on other devices',
      none: 'Its links and redirects no longer lead to the app',
    }[reach],
    ...(reach === 'all' && { severity: 'info' }),
  };
  if (entry === undefined)
    return {
      ...said,
      hint: `In the project's folder, run \`kith compose:up -p ${project}\` again. If you installed it in the dashboard, submit its file there again under the same name`,
    };
  return {
    ...said,
    hint: `Run \`kith catalogue:set ${project} --url ''\`. To keep the old address instead, give it to catalogue:set as --url, which also adds it as a domain`,
    remedy: { type: 'tell_url', app, project, entry, url: best },
  };
}
