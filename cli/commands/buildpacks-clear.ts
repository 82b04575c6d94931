import { writeBuildpacks } from '../lib/deploys/push/buildpacks.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({ ofApp: true, run: (context) => writeBuildpacks(context, [], 'cleared') });
