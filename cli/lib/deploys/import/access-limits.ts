import { LOCKED_LOGIN, unlockHint } from '../../../../src/ledger/traffic/locked-login.ts';
import { hasLogin } from '../../../../src/ledger/traffic/openings.ts';
import { ifChanged } from './app-steps.ts';
import type { Move, Step } from './move.ts';
import type { SourceLimit } from './source.ts';

const STAND_INS = {
  login: { title: 'Lock the app until you set a login', rules: { [LOCKED_LOGIN.key]: LOCKED_LOGIN.hash } },
  allow: { title: 'Admit only the home network and dynos', rules: { allow: 'home,dynos' } },
} as const;

/** Closes the app, once for each kind of limit. A rule that its owner has set here stays. */
export function closeSteps(move: Move): readonly Step[] {
  const { api } = move.context;
  const path = `/kith${move.state.path}/routing` as const;
  return [...new Set(move.app.limits?.map(({ rule }) => rule))].flatMap((rule) =>
    ifChanged(move, `closed:${rule}`, true, {
      title: STAND_INS[rule].title,
      async run() {
        const here = new Map(Object.entries((await api.get(path)).rules));
        if (!(rule === 'login' ? hasLogin(here) : here.has('allow')))
          await api.patch(path, { rules: STAND_INS[rule].rules });
      },
    }),
  );
}

export function limitWarning({ rule, what }: SourceLimit, app: string): string {
  return rule === 'login'
    ? `${what} is not copied, so nobody gets in until you decide. ${unlockHint(app)}`
    : `${what} is not copied, so only the home network and dynos get in until you decide. Run \`kith routing:set allow=NETWORKS -a ${app}\` or \`kith routing:unset allow -a ${app}\``;
}
