import { isDeepStrictEqual } from 'node:util';
import { truncatedListText } from '../../../../text/figures';
import type { Finding, LiveEngine, Load, LoadRequest, Obstacle } from '../../../liveEngine';
import type { ScriptOutput } from '../../../scripts';
import { compareDocuments } from './compareDocuments';
import { archiveOf, type Archive, type Collection } from './extract';
import { addsDuplicates, nameProblem, NEEDS_SHELL, targetOf } from './load';
import { countsIn, MongoDatabase, totalRows } from './mongoDatabase';

export const examine: LiveEngine['examine'] = async (to, request) => {
  const target = new MongoDatabase(to, request.database);
  const survey = await target.survey();
  const findings: Finding[] = [];
  for (const load of request.loads) {
    const archive = await archiveOf(request.extract, load.table);
    const problem = nameProblem(request.database, load) ?? survey.first('readOnly');
    const text = problem ?? survey.first('readOnlyLogin');
    if (text) {
      const code = problem ? 'lacks' : 'needsStop';
      const rows = { saved: totalRows(archive.collections), now: 0 };
      findings.push({ exists: false, rows, obstacles: [{ code, text }], notes: [] });
    } else if (load.table === undefined) findings.push(await examineDatabase(target, archive));
    else findings.push(await examineCollection({ target, request, survey }, load, archive));
  }
  // A load would do this, but none follows.
  if (findings.every((finding, at) => needsNoLoad(finding, request.loads[at])))
    await target.ask("! has_shell || evaluate 'dropAbandoned()'");
  return findings;
};

function needsNoLoad({ rows, isUnfinished }: Finding, load?: Load): boolean {
  const { missing, changed, newer } = rows;
  if (isUnfinished) return false;
  return missing === 0 && (load?.mode === 'add' || (changed === 0 && newer === 0));
}

async function examineDatabase(target: MongoDatabase, { collections }: Archive): Promise<Finding> {
  const present = countsIn(await target.ask("evaluate 'sayCounts(userCollections())'"));
  const saved = new Set(collections.map(({ name }) => name));
  const newer = present.filter(({ name }) => !saved.has(name));
  return {
    exists: present.length > 0,
    rows: { saved: totalRows(collections), now: totalRows(present) },
    obstacles: [],
    notes: [...noteOn('These newer collections are deleted', newer), ...notesOnSaved(collections)],
  };
}

async function examineCollection(
  {
    target,
    request,
    survey,
  }: { target: MongoDatabase; request: LoadRequest; survey: ScriptOutput },
  load: Load,
  { piece, collections: [saved], partner }: Archive
): Promise<Finding> {
  const { present, rows } = await compareDocuments(saved, {
    saved: () => request.extract.read(piece).chunks,
    present: () => target.archive(targetOf(load)),
  });
  const isCopy = load.copyAs !== undefined;
  const notes = notesOnSaved([isCopy ? { ...saved, indexes: [] } : saved]);
  const obstacles: Obstacle[] = [];

  const selected = [...request.loads.map(({ table }) => table), ...(request.intactTables ?? [])];
  const isAlone = partner !== undefined && !isCopy && !selected.includes(partner);
  if (isAlone && (present !== undefined || !(await target.has(partner)))) {
    const text = `GridFS stores each file in both ${saved.name} and ${partner}.`;
    obstacles.push({ code: 'foreignKeys', text, tables: [partner] });
  }
  const unfinished = present?.isHeld && { isUnfinished: true };
  const finding = { exists: present !== undefined, rows, obstacles, notes, ...unfinished };
  if (present === undefined || load.mode === 'create') return finding;

  if (survey.first('noShell')) obstacles.push({ code: 'lacks', text: NEEDS_SHELL });
  if (load.mode === 'replace')
    return { ...finding, notes: [...notes, ...notesOnReplaced(saved, present)] };

  obstacles.push(...obstaclesToAdding(saved, present));
  const mayCollide = rows.missing !== 0 && present.indexes.some((index) => 'unique' in index);
  if (obstacles.length === 0 && mayCollide && (await addsDuplicates(target, request, load)))
    obstacles.push({
      code: 'duplicates',
      text: `The missing documents break a unique index of ${present.name}.`,
    });
  return finding;
}

function obstaclesToAdding(saved: Collection, { name, options }: Collection): Obstacle[] {
  if ('timeseries' in options || 'timeseries' in saved.options || 'viewOn' in options)
    return [{ code: 'noKey', text: `${name} is a time series or a view, so it has no key.` }];
  if ('capped' in options)
    return [
      { code: 'noKey', text: `${name} is capped, so added documents could delete newer ones.` },
    ];
  if (
    'validator' in options &&
    !isDeepStrictEqual(options['validator'], saved.options['validator'])
  )
    return [
      { code: 'columnsChanged', text: `The validator of ${name} has changed since the backup.` },
    ];
  return [];
}

function notesOnSaved(collections: readonly Collection[]): string[] {
  const expiring = collections.filter(({ options, indexes }) =>
    [options, ...indexes].some((part) => 'expireAfterSeconds' in part)
  );
  const series = collections.filter(({ options }) => 'timeseries' in options);
  return [
    ...noteOn('MongoDB deletes the documents that have expired by now in', expiring),
    ...noteOn(
      'These time series are counted in buckets, and can be incomplete while they are filled',
      series
    ),
    ...noteOn("MongoDB can't hold the writers of a time series, so first stop those of", series),
  ];
}

function notesOnReplaced(saved: Collection, present: Collection): string[] {
  const hasSameOptions = isDeepStrictEqual(saved.options, present.options);
  // Such a time series keeps its indexes.
  if (hasSameOptions && 'timeseries' in saved.options) return [];
  const newer = present.indexes.filter(
    (index) => !saved.indexes.some((old) => isDeepStrictEqual(old, index))
  );
  return [
    ...noteOn('These indexes are deleted, or get their old definitions', newer),
    ...(hasSameOptions ? [] : ['Its options, such as the validator, go back too.']),
  ];
}

function noteOn(text: string, named: readonly { name: string }[]): string[] {
  return named.length === 0
    ? []
    : [`${text}: ${truncatedListText(named.map(({ name }) => name))}.`];
}
