import { missingCopies } from '../lib/deploys/import/data-steps.ts';
import { dnsRecords, printDnsRecords } from '../lib/deploys/import/dns-records.ts';
import { finishImport } from '../lib/deploys/import/formation.ts';
import { ImportState } from '../lib/deploys/import/import-state.ts';
import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';

export default defineCommand({
  ofApp: true,
  flags: { confirm: confirmFlag('APP', 'app name, to confirm') },
  details:
    'Starts all dynos and scheduled jobs with the data that is here, and blocks later imports. Use it instead of `kith import --cutover` if the old app is gone or should keep running.',
  async run(context) {
    const { api, screen, flags, world } = context;
    const state = await ImportState.load(api, await api.get(`/kith${await context.appPath('/import')}`));
    if (state.stage !== 'done') {
      for (const text of missingCopies(state)) screen.warn(text);
      await confirm(
        world,
        state.name,
        flags.confirm,
        `This starts workers and jobs, even if they still run at ${state.source.platform}`,
      );
      using _ = ImportState.fence(api, [state]);
      await state.claim();
      await screen.progress(`Starting ${screen.app(state.name)}`, () => finishImport(context, state));
    }
    const dns = await dnsRecords(context, state.path);
    if (screen.isJson) return screen.json({ app: state.name, stage: state.stage, dns });
    screen.line(`The import of ${state.name} is finished.`);
    printDnsRecords(context, dns);
  },
});
