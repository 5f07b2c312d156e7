import type { EnvironmentDataChange } from '../../../core/model/changeTypes';
import type { RunContext, SnapshotReport } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { withoutComments } from '../../../text/script';
import type { Content } from '../archive/layout';
import { upsunErrors } from '../errors';
import { type Inspection, inspectDatabase } from '../export/inspection';
import type { Database, LivePlace } from '../export/places';
import { databaseScript, mountScript } from '../export/placeScripts';
import type { Table } from '../../../databases/record';
import { isWithin } from '../../../core/util/posixPaths';
import { dumpDatabase, type Survey } from '../export/survey';
import emptyPostgres from './emptyPostgres.sql';
import { drain, pickEntries } from './mountEntries';
import { isSpared, type SparedMount } from './nestedMounts';
import resetDefaultPrivileges from './resetDefaultPrivileges.sql';

export interface Load extends Pick<EnvironmentDataChange, 'linkedContents'> {
  content: Content;
  target: LivePlace;
  /** In a mount. Without any, all of it is replaced. */
  paths: string[];
  spared?: SparedMount[];
  /** Called if the load fails, and the server has undone all of it. */
  onUnchanged?: () => void;
}

/** Whether a failed load leaves the database as it was. */
export function fitsOneTransaction({ facts }: Content, target: Inspection): boolean {
  return (facts?.objects ?? 0) + target.facts.objects < target.locks;
}

/** Replaces the data of a place. */
export async function loadContent(
  survey: Survey,
  { content, target, paths, linkedContents, spared = [], onUnchanged }: Load,
  { bytes, report }: { bytes: AsyncIterable<Buffer>; report: SnapshotReport },
  { signal, log }: RunContext,
): Promise<void> {
  log.info(`Writing ${target.id}.`);
  const call = { host: target.host, purpose: `write ${target.id}` };
  const run = (script: string, input: AsyncIterable<Buffer>) =>
    survey.shell.text({ ...call, script, input }, signal);
  if (target.type === 'mount') {
    const isChosen = (path: string) =>
      !isSpared(path, spared) &&
      (paths.length === 0 || paths.some((chosen) => isWithin(path, chosen)));
    const inner = [...target.inner, ...spared.map(({ path }) => path)];
    const outermost = paths.filter((path) => !paths.some((one) => path.startsWith(`${one}/`)));
    await run(
      mountScript({ ...target, inner }, 'load', outermost),
      pickEntries(content.id, bytes, isChosen, linkedContents),
    );
    return;
  }
  if (target.type === 'postgres') {
    const now = await inspectDatabase(survey, target, signal);
    const script = databaseScript(target, 'load', [
      content.facts?.user ?? '',
      ...now.readOnly.quoted,
    ]);
    const input = postgresInput(bytes, content, now);
    let output = '';
    try {
      for await (const chunk of survey.shell.output({ ...call, script, input }, signal))
        output += chunk.toString();
    } finally {
      if (output === 'refused\n' && fitsOneTransaction(content, now)) onUnchanged?.();
    }
    return;
  }
  const tables = report.tables?.[content.id]?.tables.map(({ name }) => name) ?? [];
  if (target.type === 'mongodb') await dropOtherCollections(survey, target, tables, signal);
  await run(databaseScript(target, 'load', [content.name]), bytes);
}

/** mongorestore replaces only the collections that its dump has. */
async function dropOtherCollections(
  survey: Survey,
  target: Database,
  dumped: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const collectionOf = (table: string) => table.replace(/^system\.buckets\./, '');
  const listOthers = async () => {
    let tables: Table[] = [];
    const options = dumped.map((name) => `--excludeCollection=${collectionOf(name)}`);
    await drain(
      dumpDatabase(survey, target, (dump) => (tables = dump.tables), signal, { options }),
    );
    return tables.flatMap(({ name }) =>
      dumped.includes(name) || name === 'system.js' ? [] : collectionOf(name),
    );
  };
  const others = await listOthers();
  if (others.length === 0) return;
  const script = databaseScript(target, 'drop', others);
  await survey.shell.text({ host: target.host, script, purpose: `write ${target.id}` }, signal);
  const left = await listOthers();
  if (left.length === 0) return;
  throw upsunErrors.commandFailed({
    message: `These collections of ${target.id} were not deleted, or the app has created them again: ${truncatedListText(left)}.`,
  });
}

/** psql's own transaction would be committed also when a cut connection ends its input. */
async function* postgresInput(
  dump: AsyncIterable<Buffer>,
  content: Content,
  target: Inspection,
): AsyncGenerator<Buffer> {
  if (fitsOneTransaction(content, target)) yield Buffer.from('BEGIN;\n');
  yield Buffer.from(`${withoutComments(emptyPostgres, '--')}\n`);
  const grantees = Buffer.from(JSON.stringify(content.facts?.grantees ?? [])).toString('hex');
  yield Buffer.from(
    `\\set grantees ${grantees}\n${withoutComments(resetDefaultPrivileges, '--')}\n`,
  );
  yield* dump;
  yield Buffer.from('COMMIT;\n\\set ON_ERROR_STOP 0\nSET client_min_messages = error;\nANALYZE;\n');
}
