import * as z from 'zod';
import { databaseErrors } from '../../../errors';
import type { Load, LoadRequest, Obstacle } from '../../../liveEngine';
import { checksumsExpression } from './checksums';
import { type Client, given, identifier } from './client';
import { lacks, listNotes, nameObstacles, roleNotes, STANDBY } from './remarks';
import { type SavedTable, savedTablesOf } from './savedTables';
import surveySql from './survey.sql';

const names = z.array(z.string());
const absentSchema = z.object({
  isSuperuser: z.boolean(),
  relations: names,
  schemas: names,
  objects: names,
  roles: names,
});
type Absent = z.infer<typeof absentSchema>;

const UNLESS_STANDBY = String.raw`SELECT pg_is_in_recovery() AS is_standby \gset
\if :is_standby
  \echo '"standby"'
  \quit
\endif`;

type Target = Load & { saved: SavedTable; target: string };

/** Asks what the target lacks, which decides what each load creates. It reads no rows. */
export async function surveyTarget(client: Client, request: LoadRequest) {
  const tables = await savedTablesOf(request.extract);
  const targets = request.loads.map((load): Target => {
    const saved = tables.find(({ name }) => name === load.table);
    if (saved === undefined)
      throw databaseErrors.notFound({ message: `The backup has no table ${load.table ?? ''}.` });
    const target = load.copyAs ? `${saved.schema}.${identifier(load.copyAs)}` : saved.relation;
    return { ...load, saved, target };
  });
  const relatives = tables.flatMap(({ parents, children }) => [...parents, ...children]);
  const asked = {
    relations: [
      ...targets.map(({ target }) => target),
      ...relatives.map(({ relation }) => relation),
    ],
    schemas: tables.map(({ schema }) => schema),
    objects: tables.flatMap(({ objects }) => objects.filter(({ tie }) => tie !== 'own')),
    roles: tables.flatMap(({ roles }) => roles.map(({ name }) => name)),
  };
  const script = [UNLESS_STANDBY, given(asked), surveySql];
  const answer = await client.askIfExists(absentSchema.or(z.literal('standby')), script);
  const isUsable = answer !== null && answer !== 'standby';
  const absent = isUsable
    ? answer
    : { ...asked, schemas: [], objects: [], roles: [], isSuperuser: false };
  const refusal: Obstacle = answer
    ? STANDBY
    : { code: 'noDatabase', text: `This server has no database ${client.database}.` };
  const loads = targets.map((target, number) => ({
    ...planLoad(target, targets, absent, request.isOtherServer),
    ...(!isUsable && { obstacles: [refusal] }),
    number,
  }));
  const strangers = [...new Set(loads.flatMap((load) => load.strangers))];
  const options = absent.isSuperuser ? [] : ['--no-owner'];
  if (strangers.length > 0) options.push('--no-privileges');
  const notes = listNotes(
    'Grant its privileges again, because the server lacks these roles',
    strangers,
  );
  for (const load of loads) if (load.required.length > 0) load.notes.push(...notes);
  return { tables, loads, options };
}

function planLoad(load: Target, all: readonly Target[], absent: Absent, isOtherServer: boolean) {
  const { saved, target } = load;
  const exists = !absent.relations.includes(target);
  const isCopy = load.copyAs !== undefined;
  const isDefined = !exists && !isCopy;
  const others = all.filter((other) => other !== load && other.copyAs === undefined);
  const isLeftOut = ({ relation }: { relation: string }) =>
    !others.some((other) => other.saved.tree.includes(relation));
  const isPartition = ({ relation }: { relation: string }) => saved.tree.includes(relation);

  const children = isCopy ? [] : saved.children.filter(isLeftOut);
  const needed = isDefined ? saved.parents.filter(isLeftOut) : children.filter(isPartition);
  const missing = needed.filter(({ relation }) => absent.relations.includes(relation));
  const tables = missing.map(({ name }) => name);
  const obstacles = listNotes('It needs these missing tables', tables).map((text): Obstacle => ({
    ...lacks(text),
    tables,
  }));

  const objects = saved.objects.filter(
    ({ id, tie }) => isDefined && (tie === 'own' || absent.objects.includes(id)),
  );
  const dependents = objects.filter(({ tie }) => tie === 'dependent');
  const unknown = saved.roles.filter(({ name }) => isDefined && absent.roles.includes(name));
  const roles = absent.isSuperuser ? unknown : [];
  const strangers = unknown.filter(({ name }) => !absent.isSuperuser && name !== saved.owner);
  const heirs = children.filter((child) => !isPartition(child)).map(({ name }) => name);
  const titles = dependents.flatMap(({ title }) => title ?? []);
  if (absent.schemas.includes(saved.schema)) titles.unshift(`schema ${saved.schema}`);
  const roleNames = roles.map(({ name }) => name);
  const modeIfExists = load.mode === 'add' ? 'add' : 'replace';
  if (load.isRelated && !exists) obstacles.push(lacks(`${saved.name} is missing.`));
  return {
    saved: { ...saved, checksumsExpression: checksumsExpression(saved) },
    target,
    stage: saved.stage,
    exists,
    mode: exists ? modeIfExists : 'create',
    isTaken: exists && load.mode === 'create',
    isCopy,
    isRelated: load.isRelated === true,
    /** A partition whose rows come with those of its parent. */
    isCovered: !isLeftOut({ relation: target }),
    required: objects.filter(({ tie }) => tie !== 'dependent'),
    dependents: dependents.map((object) => ({ ...object, target })),
    roles,
    /** Missing roles with privileges, which only a superuser could create. */
    strangers: strangers.map(({ name }) => name),
    obstacles: [...obstacles, ...nameObstacles(load.copyAs)],
    promises: listNotes('These come back with it', titles),
    notes: roleNotes(roleNames, isOtherServer),
    losses: listNotes(
      'Select these tables too, which inherit from it and have some of its rows',
      heirs,
    ),
  };
}
