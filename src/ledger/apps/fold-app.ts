import type { AppName, ProcessType } from '../../ids.ts';
import type { Folds } from '../area.ts';
import type { FoldOp } from '../fold-op.ts';
import { compareStamps } from '../hlc.ts';
import { writtenBy } from '../register.ts';
import type { AppEdit } from './app-edit.ts';
import type { AppBody } from './app-types.ts';
import { trashFolds } from './trash/fold-trash.ts';

/** Lists of buildpacks that were stored before format 24 begin with this in a monorepo. */
const STORED_MARK = 'Upgrade Kith on this host to build an app of a monorepo';

export const appFolds: Folds<AppBody> = {
  'app.create': (app, op, body) => {
    const { created } = app.state;
    if (created === null || compareStamps(op, created) < 0) app.set({ created: { ...op, body } });
    rename(app, op, body.name);
    app.hasNewPorts = true;
  },
  'app.update': (app, op, body) => {
    const { name, owner, maintenance, stack, namesStack, isCopied, features = {}, given = {} } = body;
    const { state } = app;
    if (name !== undefined) rename(app, op, name);
    if (owner !== undefined) app.set({ owner: writtenBy(op, state.owner, owner) });
    if (maintenance !== undefined) app.set({ maintenance: writtenBy(op, state.maintenance, maintenance) });
    if (stack !== undefined) app.set({ stack: writtenBy(op, state.stack, stack) });
    if (namesStack) app.set({ hasNamedStack: true });
    if (isCopied) app.set({ isCopied });
    for (const [feature, on] of Object.entries(features)) {
      app.change('features', feature, (before) => writtenBy(op, before, on));
    }
    for (const [key, value] of Object.entries(given))
      app.change('given', key, (before) => writtenBy(op, before, value));
  },
  ...trashFolds,
  'formation.scale': (app, op, { type, quantity, size, sleeps, stopped, beforeDeploy, resumedAt }) => {
    app.change('formation', type, (before) =>
      writtenBy(op, before, {
        quantity,
        size,
        ...(sleeps && { sleeps }),
        ...(stopped !== undefined && { stopped }),
        ...(beforeDeploy && { beforeDeploy }),
        ...(resumedAt !== undefined && { resumedAt }),
      }),
    );
    countChange(app);
  },
  'formation.autosleep': (app, op, { after }) => {
    app.set({ autosleep: writtenBy(op, app.state.autosleep, after) });
    countChange(app);
  },
  'formation.restart': (app, op, { type, index }) => {
    app.change('restarts', restartScope(type, index), (before) => writtenBy(op, before, null));
    countChange(app);
  },
  'formation.singleton': (app, op, { type, on }) =>
    app.change('singletons', type, (before) => writtenBy(op, before, on)),
  'stack.footing': (app, op, { key, footing }) =>
    // A person's hold wins over what a host has recorded without having seen it.
    app.change('footings', key, (before) =>
      writtenBy(op, before, footing).toSorted(
        (a, b) => Number(b.value.held?.isAsked ?? false) - Number(a.value.held?.isAsked ?? false),
      ),
    ),
  'formation.pin': (app, op, { type, pin }) =>
    app.change('pins', type, (before) => writtenBy(op, before, pin)),
  'buildpacks.set': (app, op, { buildpacks }) =>
    app.set({
      buildpacks: writtenBy(
        op,
        app.state.buildpacks,
        buildpacks.filter((each) => each !== STORED_MARK),
      ),
    }),
  'layout.set': (app, op, { layout }) => app.set({ layout: writtenBy(op, app.state.layout, layout) }),
};

/** The key of a restart request: `''` for the app, `web` for a type, `web.1` for a slot. */
export function restartScope(type: ProcessType | null, index: number | null): string {
  if (type === null) return '';
  return index === null ? type : `${type}.${index}`;
}

function countChange(app: AppEdit): void {
  app.set({ formationChanges: app.state.formationChanges + 1 });
}

function rename(app: AppEdit, op: FoldOp, name: AppName): void {
  app.set({ name: writtenBy(op, app.state.name, name) });
  app.hasNewName = true;
}
