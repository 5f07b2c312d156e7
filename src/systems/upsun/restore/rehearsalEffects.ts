/* A rehearsal deploys the project's apps with real data. This file keeps them from acting on it. */
import { unlessCancelled } from '../../../core/errors';
import type { PlanLine } from '../../../core/model/plan';
import { blocker } from '../../../core/model/planLines';
import type { RunContext } from '../../../core/ports';
import { truncatedListText } from '../../../text/figures';
import { ifNotFound } from '../../shared/http/jsonApi';
import { followActivities } from '../api/activities';
import type { Environment } from '../api/apiSchemas';
import type { UpsunConnections } from '../api/connections';
import type { UpsunApi } from '../api/upsunApi';
import { isActive, resolveEnvironment } from '../environments/environments';
import { upsunErrors } from '../errors';
import { isForRehearsals } from './rehearsal';

const JOBS_ADVICE =
  "Upsun can't turn them off. They get the backup's data and the inherited variables, so they may reach customers or other services. First make them check PLATFORM_ENVIRONMENT_TYPE.";

/**
 * Returns a blocker if cron jobs or workers would run in a rehearsal's environment. Both come from the code, and the API
 * has no switch for them (EnvironmentPatch in the vendor's OpenAPI description).
 *
 * @param sourceId the environment of the backup; default: the default environment
 */
export async function rehearsalJobLines(
  upsun: UpsunConnections,
  sourceId: string | undefined,
  { signal }: RunContext,
): Promise<PlanLine[]> {
  const api = await upsun.api();
  const all = await api.environments(signal);
  const source =
    all.find(({ id }) => id === sourceId) ??
    resolveEnvironment(all, undefined, upsun.connection.environments);
  const jobsLine = (title: string, reason = '') =>
    blocker('upsun.jobsRun', title, `${reason} ${JOBS_ADVICE}`.trim(), { acceptable: true });
  const unknown = (reason: string) => [
    jobsLine('It is not known whether cron jobs or workers run in the rehearsal', reason),
  ];
  if (!isActive(source)) return unknown(`${source.id} is not active.`);
  const deployed = [source, ...all.filter(isForRehearsals).filter(isActive)];
  return Promise.all(deployed.map((environment) => jobsOf(api, environment, signal))).then(
    (found) => {
      const jobs = truncatedListText([...new Set(found.flat())], 3);
      return jobs === '' ? [] : [jobsLine(`Cron jobs or workers run in the rehearsal: ${jobs}`)];
    },
    unlessCancelled(unknown),
  );
}

async function jobsOf(api: UpsunApi, { id }: Environment, signal: AbortSignal): Promise<string[]> {
  const { webapps = {}, workers = {} } = (await api.deployment(id, signal).catch(ifNotFound)) ?? {};
  const crons = Object.entries(webapps).flatMap(([app, { crons }]) =>
    Object.keys(crons).map((name) => `${app}/${name}`),
  );
  return [...crons, ...Object.keys(workers)];
}

/**
 * Turns off the platform's outgoing mail. A new environment has it off unless it is production, but a user may have
 * turned it on (platformsh-docs, development/email.md).
 *
 * @throws `upsun.refused` if it stays on, and the errors of `followActivities`
 */
export async function turnOffMail(api: UpsunApi, id: string, context: RunContext): Promise<void> {
  const { signal } = context;
  const isOff = async () => (await api.readEnvironment(id, signal)).enable_smtp === false;
  if (await isOff()) return;
  const purpose = `turn off the outgoing mail of ${id}`;
  const body = { enable_smtp: false };
  const started = await api.send('PATCH', api.environment(id), body, purpose, signal);
  await followActivities(
    api,
    api.task(`the change of the mail setting of ${id}`, context),
    started,
  );
  if (await isOff()) return;
  throw upsunErrors.refused({
    message: `${api.where} did not ${purpose}, so the rehearsal was stopped.`,
    next: 'Turn off "Outgoing emails" in the settings of that environment, and rehearse again.',
  });
}
