import { chosenProject, PROJECT_FLAGS, projectName } from '../lib/deploys/compose/file/project.ts';
import { printStatus, projectStatus } from '../lib/deploys/compose/report.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  flags: PROJECT_FLAGS,
  details: 'With -p, no Compose file is needed.',
  async run({ api, screen, flags, world }) {
    const statuses = await projectStatus(api, projectName(world, chosenProject(flags)));
    if (screen.isJson) screen.json(statuses);
    else printStatus(screen, statuses);
  },
});
