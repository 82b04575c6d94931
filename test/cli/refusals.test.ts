import { expect, test } from 'vitest';
import { foreignApps } from '../../cli/lib/foreign-apps.ts';

const by = (email: string) => ({ user: { email } });
const [ADMIN, MEMBER] = ['ann@example.com', 'eve@example.com'];

test.for<[string, boolean, string[], string[]]>([
  ['belongs to a member', true, [MEMBER], [MEMBER]],
  ['a member has shared', true, [MEMBER, ADMIN], [MEMBER]],
  ['a member has transferred', true, [ADMIN, MEMBER], [MEMBER]],
  ['the admin has worked on', false, [MEMBER, ADMIN], [MEMBER, ADMIN]],
  ['the admin has made', false, [ADMIN, MEMBER], [ADMIN]],
])("an admin's command distrusts an app that %s: %s", async ([, isForeign, users, authors]) => {
  const answers: Record<string, unknown> = {
    '/account': { email: ADMIN },
    '/apps/blog/collaborators': users.map((email) => ({
      ...by(email),
      role: email === ADMIN ? 'admin' : 'member',
      permissions: [],
    })),
    '/apps/blog/releases/1': authors.map(by)[0],
    '/apps/blog/releases': authors.map(by),
  };
  const get = async (path: string) => answers[path];
  expect(await foreignApps({ get } as never, ['blog'])).toHaveLength(Number(isForeign));
});
