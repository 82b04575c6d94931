import { certsPath, findCert } from '../lib/network/certs.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  ofApp: true,
  flags: {
    name: { value: 'NAME', summary: 'certificate name (required if the app has several)' },
    confirm: confirmFlag('APP', 'app name, to confirm'),
  },
  async run(context) {
    const { api, screen, flags, world } = context;
    const app = await context.app();
    const { id, name } = await findCert(api, app, flags.name);
    await confirm(world, [app, name], flags.confirm, `This removes the certificate ${name} of ⬢ ${app}`);
    await screen.finalStep(`Removing ${name} from ${screen.app(app)}`, () => api.delete(certsPath(app, id)));
  },
});
