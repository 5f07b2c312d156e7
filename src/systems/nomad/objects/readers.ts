/* The templates of jobs read variables. */
import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import { shellWord } from '../../../text/escape';
import { listAt, textAt, valueAt } from '../../shared/jsonValues';
import { readerLines, type RunningReader } from '../../shared/readerLines';
import { ifDenied } from '../api/client';
import { objectPath } from '../contents/paths';
import type { Access, NomadObject } from './object';

const VARIABLE_CALL = /\bnomadVar\s+"([^"@]+)(?:@([^"]+))?"/g;
const jobsSchema = z.array(z.object({ ID: z.string(), Status: z.string() }));

function templatesOf(job: unknown) {
  return listAt(job, 'TaskGroups')
    .flatMap((group) => listAt(group, 'Tasks'))
    .flatMap((task) => listAt(task, 'Templates'));
}

function variablesIn(template: unknown, namespace: string): string[] {
  const calls = [...(textAt(template, 'EmbeddedTmpl') ?? '').matchAll(VARIABLE_CALL)];
  return calls.map(([, path = '', own = namespace]) => objectPath('variable', own, path));
}

/** Returns the paths of the variables that the templates of a job name. */
export function variablesReadBy(job: unknown, namespace: string): string[] {
  return templatesOf(job).flatMap((template) => variablesIn(template, namespace));
}

/** Nomad renders a template again, unless it has `once`. A task gets new environment variables only when it restarts. */
function keepsValues(template: unknown): boolean {
  if (valueAt(template, 'Once') === true) return true;
  return valueAt(template, 'Envvars') === true && textAt(template, 'ChangeMode') !== 'restart';
}

/** A restart in place does not always render templates again. Nomad refuses to reschedule a sysbatch job. */
export function restartCommand(namespace: string, id: string, type: string | undefined): string {
  const reschedule = type === 'sysbatch' ? '' : ' -reschedule';
  return `nomad job restart${reschedule} -on-error=fail -namespace ${shellWord(namespace)} ${shellWord(id)}`;
}

async function findRunningReaders(
  { client, signal }: Access,
  namespace: string,
  written: string[],
) {
  const needs = `the capability "read-job" in the namespace "${namespace}"`;
  const question = { purpose: 'list the jobs', needs, signal, query: { namespace } };
  const jobs = (await client.find('/v1/jobs', jobsSchema, question)) ?? [];
  const readers: RunningReader[] = [];
  for (const { ID } of jobs.filter(({ Status }) => Status === 'running')) {
    const job = await client.find(`/v1/job/${encodeURIComponent(ID)}`, z.unknown(), question);
    const restored = templatesOf(job)
      .filter(keepsValues)
      .flatMap((template) => variablesIn(template, namespace))
      .filter((path) => written.includes(path));
    const command = restartCommand(namespace, ID, textAt(job, 'Type'));
    readers.push({ id: objectPath('job', namespace, ID), restored, restart: { command } });
  }
  return readers;
}

/**
 * @param written the paths that the restore writes
 * @param objects the backup's, with the variables that the selected jobs read
 */
export async function variableLines(
  access: Access,
  written: string[],
  objects: ReadonlyMap<string, NomadObject>,
): Promise<PlanLine[]> {
  const variables = written.filter((path) => path.startsWith('variable/'));
  const running: RunningReader[] = [];
  for (const namespace of new Set(variables.flatMap((path) => objects.get(path)?.namespace ?? [])))
    running.push(
      ...((await findRunningReaders(access, namespace, variables).catch(ifDenied)) ?? []),
    );
  const started = [];
  for (const id of written) {
    const reader = { id, missing: [] as string[], differing: [] as string[] };
    for (const path of objects.get(id)?.variables ?? []) {
      if (written.includes(path)) continue;
      const live = await objects.get(path)?.compare(access, true).catch(ifDenied);
      if (live === undefined || live.same || live.obstacle) continue;
      (live.index === 0 ? reader.missing : reader.differing).push(path);
    }
    started.push(reader);
  }
  return readerLines(
    running.filter(({ id }) => !written.includes(id)),
    started,
  );
}
