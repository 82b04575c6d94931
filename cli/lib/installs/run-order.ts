import type { InstallOrder, Outcome, UserOrder } from '../../../src/api/install-messages.ts';
import type { InstallResult } from '../../../src/api/install.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import { nameApp } from '../../../src/lib/text/name-app.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { explainBrokenResponse } from '../print/print-error.ts';
import { remoteContext, shownText } from './remote-context.ts';

/** Throws for a bug in an install, so that the details reach the agent's log and not the user. Only admins upgrade. */
export async function runOrder(order: UserOrder): Promise<Outcome> {
  try {
    const work = order.tag === 'install' ? install(order) : upgrade(remoteContext(order), order.file);
    return { tag: 'succeeded', result: await work };
  } catch (thrown) {
    const error = explainBrokenResponse(thrown);
    const isExpected = error instanceof CliError || error instanceof PlatformError;
    if (!isExpected && order.tag === 'install') throw error;
    const app = order.tag === 'install' ? order.body.name : undefined;
    const shown = (text: string): string => nameApp(shownText(text, order), app);
    const hint = isExpected ? error.hint : undefined;
    return { tag: 'failed', message: shown(messageOf(error)), ...(hint && { hint: shown(hint) }) };
  }
}

async function upgrade(context: Context, source: string): Promise<null> {
  const { startUpgrade } = await import('../hosts/upgrade/start-upgrade.ts');
  const { warnings = [] } =
    (await startUpgrade(context, { source })) ?? (await context.api.get('/kith/upgrade'));
  for (const warning of warnings) context.screen.warn(warning);
  return null;
}

async function install(order: InstallOrder): Promise<InstallResult> {
  const { name, source, update = false } = order.body;
  if (source.type === 'update' || source.type === 'go_back')
    return (await import('./install-update.ts')).installUpdate(order, source);
  if (source.type === 'image' && update && order.body.pull === true)
    return (await import('./install-update.ts')).replaceImage(order, source);
  if (source.type === 'image' || source.type === 'git' || source.type === 'folder') {
    const { installApp } = await import('./install-app.ts');
    return installApp(remoteContext(order, name), source, update);
  }
  if (source.type === 'copy') return (await import('./install-copy.ts')).installCopy(order, source);
  if (source.type === 'project') {
    const { changeProject } = await import('./change-project.ts');
    return changeProject(order, source);
  }
  const { installCompose, installFromCatalogue } = await import('./install-project.ts');
  return source.type === 'catalogue' ? installFromCatalogue(order, source) : installCompose(order, source);
}
