/*
 * An app in the review stage has the login, `allow` and `deny` of the other apps in its pipeline. They are derived and
 * never copied, so they follow each change, and the review app's users cannot read the hashes.
 *
 * A pipeline does not say which app is previewed. So the login and `allow` each come from the first app that has one,
 * unless the review app has its own. All `deny` lists apply.
 */
import { valuesWhere } from '../../lib/collections/from-values.ts';
import type { App } from '../apps/app-types.ts';
import { LOCKED_LOGIN } from '../traffic/locked-login.ts';
import { hasLogin } from '../traffic/openings.ts';
import type { View } from '../view.ts';
import { STAGES } from './pipeline-types.ts';

type Rules = App['routing'];

export const ACCESS_RULES = ['login', 'allow', 'deny'] as const;
export type AccessRule = (typeof ACCESS_RULES)[number];

/** A rule that a review app has from another app. */
export type Inherited = { readonly rule: AccessRule; readonly from: App };

const LOGIN_KEY = /^(?:basic-auth:|(?:forward-auth|auth-headers|exempt)$)/;

export const coupledApps = valuesWhere(({ destroyed, coupling }: App) => !destroyed && coupling !== null);

/** @param isLeaving names apps to do without */
export function inheritedBy(
  view: View,
  {
    coupling,
    routing,
  }: {
    readonly routing: Rules;
    readonly coupling: Pick<NonNullable<App['coupling']>, 'pipeline' | 'stage'> | null;
  },
  isLeaving: (app: App) => boolean = () => false,
): readonly Inherited[] {
  if (coupling?.stage !== 'review' || !view.pipelines.has(coupling.pipeline)) return [];
  const apps = coupledApps(view.apps)
    .filter((app) => app.coupling?.pipeline === coupling.pipeline && app.coupling.stage !== 'review')
    .filter((app) => !isLeaving(app))
    .sort((a, b) => rankOf(a) - rankOf(b) || (a.id < b.id ? -1 : 1));
  const first = (rule: AccessRule, has: (rules: Rules) => boolean): readonly Inherited[] => {
    const from = has(routing) ? undefined : apps.find((app) => has(app.routing));
    return from === undefined ? [] : [{ rule, from }];
  };
  return [
    ...first('login', hasLogin),
    ...first('allow', (rules) => rules.has('allow')),
    ...apps.filter((app) => app.routing.has('deny')).map((from): Inherited => ({ rule: 'deny', from })),
  ];
}

/** The app with the rules that the routers apply to it. Never show or store these. */
export function withInherited(view: View, app: App): App {
  const inherited = inheritedBy(view, app);
  if (inherited.length === 0) return app;
  const login = inherited.find(({ rule }) => rule === 'login')?.from.routing ?? [];
  const ofLogin = [...login].filter(([key]) => LOGIN_KEY.test(key));
  return { ...app, routing: new Map([...ofLogin, ...app.routing, ...networkRules(app, inherited)]) };
}

/** The rules that keep a review app closed without the apps that it has these from. */
export function standInRules(app: App, inherited: readonly Inherited[]): Rules {
  const rules = new Map(networkRules(app, inherited));
  if (inherited.some(({ rule }) => rule === 'login')) rules.set(LOCKED_LOGIN.key, LOCKED_LOGIN.hash);
  return rules;
}

function networkRules({ routing }: App, inherited: readonly Inherited[]): Rules {
  const rules = new Map<string, string>();
  for (const { rule, from } of inherited) {
    if (rule === 'login') continue;
    const lists = [rules.get(rule) ?? routing.get(rule), from.routing.get(rule)];
    rules.set(rule, [...new Set(lists.flatMap((list) => list?.split(',') ?? []))].join(','));
  }
  return rules;
}

/** The app that supplies the pull requests comes first, and then the earliest stage. */
function rankOf({ repository, coupling }: App): number {
  return (repository?.token == null ? STAGES.length : 0) + STAGES.indexOf(coupling?.stage ?? 'production');
}
