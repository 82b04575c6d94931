import { installEndpoints, type InstallBody } from '../../../src/api/endpoints/installs.ts';
import type { InstallResource } from '../../../src/api/install.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';
import { mustNotAwaitContainers } from '../../../src/deploys/stack/host-runtimes.ts';
import { accepted, ok, type ApiRequest } from '../api.ts';
import { tokenOf } from '../auth.ts';
import { readCatalogue } from '../installs/catalogue.ts';
import type { Install } from '../installs/install.ts';
import { route } from '../router.ts';

export const installRoutes = [
  route(installEndpoints.catalogue, async () => ok(await readCatalogue())),
  route(installEndpoints.list, ({ api, caller }) =>
    ok(api.installs.of(caller.user).map(({ resource }) => ({ ...resource, output: '' }))),
  ),
  route(installEndpoints.create, (request, body) => accepted(create(request, body))),
  route(installEndpoints.info, (request) => ok(mustFind(request).resource)),
  route(installEndpoints.answer, (request, { yes }) => ok(answer(request, yes))),
  route(installEndpoints.stop, (request) => {
    const install = mustFind(request);
    install.stop('You stopped the install');
    return ok(install.resource);
  }),
];

function create(request: ApiRequest, body: InstallBody): InstallResource {
  const { api, caller, message } = request;
  const token = caller.token === null ? null : tokenOf(message.headers.authorization);
  if (token === null)
    throw new PlatformError('invalid_params', 'An install needs a token, and the local socket has none', {
      hint: "Send the request to the API's port",
    });
  const { localPeer } = api;
  mustNotAwaitContainers(request.view(), localPeer.peers(), localPeer.self);
  return api.installs.start({ user: caller.user, token, entry: request.entry() }, body).resource;
}

function answer(request: ApiRequest, isYes: boolean): InstallResource {
  const install = mustFind(request);
  const { resource } = install;
  // The install may run with a stronger token of the same user.
  if (isYes && resource.status === 'asking' && resource.question.type === 'consent') {
    request.mustBeAdmin();
  }
  install.answer(isYes);
  return install.resource;
}

function mustFind(request: ApiRequest): Install {
  const found = request.api.installs
    .of(request.caller.user)
    .find(({ id }) => id === request.param('install'));
  if (found !== undefined) return found;
  throw notFound(
    'install',
    "Couldn't find that install.",
    'An install ends when its agent restarts. Repeat it with the same name to continue',
  );
}
