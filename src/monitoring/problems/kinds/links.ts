import { EXPECTED_MS, REPAIR_MS, type AlarmRule } from '../alarm-rules.ts';
import type { Given, Kinds } from '../problem-types.ts';
import { listed } from './shared.ts';
import { twinText } from '../../../sites/link/speakers.ts';

const SITE_ALARM: AlarmRule = { event: 'site.degraded', holdMs: EXPECTED_MS };

/** One problem can name many sites, so that an outage at the office does not send a message for each. */
type Names = { readonly names: readonly string[] };

export const LINK_KINDS = {
  site_away: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'site.away', holdMs: EXPECTED_MS },
    describe: ({ names }: Names) => ({
      about: names.length === 1 ? names : [],
      what: names.length === 1 ? `The site ${listed(names)} is away` : `The sites ${listed(names)} are away`,
      detail: 'A site keeps running its apps without the office',
      hint: 'See the last contact with `kith sites`, and check the power and uplink there',
    }),
  },
  office_no_backup: {
    subject: 'cluster',
    severity: 'info',
    describe: () => ({
      what: 'This office has no backup outside its own hosts',
      detail: 'If it is lost, someone must link each site again on one of its boxes',
      hint: 'Back up the office to another place: see `kith help backups:schedule`',
    }),
  },
  site_left: {
    subject: 'cluster',
    severity: 'warning',
    alarm: SITE_ALARM,
    describe: ({ name }: Given<'name'>) => ({
      about: [name],
      what: `An admin of the site "${name}" has ended its link`,
      hint: `Run \`kith sites:remove ${name}\`, or invite it again with \`kith sites:add ${name}\``,
    }),
  },
  site_copied: {
    subject: 'cluster',
    severity: 'warning',
    alarm: SITE_ALARM,
    describe: ({ names }: Names) => ({
      about: names.slice(0, 1),
      what: `The sites ${listed(names)} have the same identity`,
      why: 'they run from copies of one card, so the keys and tokens of each also open the others',
      hint: `Keep one. Back up each other box, install it again with an empty data directory, and give it an invite from \`kith sites:add ${names.at(-1)} --replace\``,
      ...(names.length === 1 && twinText(names.join())),
    }),
  },
  site_troubled: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { ...SITE_ALARM, holdMs: REPAIR_MS },
    describe: ({ names }: Names) => ({
      about: names.length === 1 ? names : [],
      what: `There are errors at ${listed(names)}`,
      hint: 'Read them with `kith sites`',
    }),
  },
  site_ahead: {
    subject: 'cluster',
    severity: 'warning',
    alarm: SITE_ALARM,
    describe: ({ names }: Names) => ({
      what: `No orders go to ${listed(names)}`,
      why: 'the last order came from changes that this cluster lacks, as after a restore or in a network split',
      hint: `If those changes are lost, deploy what the sites should run. Then run \`kith sites:add ${names[0]} --overrule\`, and the same for any others`,
    }),
  },
  link_key_old: {
    subject: 'cluster',
    severity: 'warning',
    alarm: SITE_ALARM,
    describe: ({ names }: Names) => ({
      what: `A removed host's key still works for the link to ${listed(names)}`,
      detail: 'A link gets the new key at its next contact. Until then, that host could take it over',
      hint: 'If the host was stolen, create a new invite with `kith sites:add NAME --replace`, and use it at the site',
    }),
  },
  office_away: {
    subject: 'cluster',
    severity: 'warning',
    alarm: { event: 'site.away', holdMs: EXPECTED_MS },
    describe: ({ name, why, isRefused }: Given<'name', { why: string | null; isRefused: boolean }>) => ({
      about: [name],
      what: `This site, "${name}", has no contact with its office`,
      why,
      hint: isRefused
        ? `Get a new invite from the office for \`kith join INVITE\`, or end the link with \`kith sites:remove ${name}\``
        : "Apps keep running, and the link returns by itself. Check the uplink and the office's hosts",
    }),
  },
} as const satisfies Kinds;
