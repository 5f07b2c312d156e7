import * as z from 'zod';
import type { PlanLine } from '../../../core/model/plan';
import { applicableLines, blocker, warning } from '../../../core/model/planLines';
import { needTitle } from '../../../core/model/restoreNeeds';
import { truncatedListText } from '../../../text/figures';
import type { NomadClient } from '../api/client';
import { readList } from '../inventory';
import { STICKY_CLAIMS } from '../needs';
import type { NomadFacts } from '../snapshot/facts';

const MAX_NAMES = 20;
const jobSchema = z.object({
  ID: z.string(),
  Namespace: z.string(),
  Stop: z.boolean(),
  Status: z.string().default(''),
});

/** Names the jobs that a restore starts or puts at risk. They start as soon as a client is ready. */
export async function jobLines(
  client: NomadClient,
  { serviceJobs, batchJobs, periodicJobs, stickyJobs }: NomadFacts,
  signal: AbortSignal,
): Promise<PlanLine[]> {
  const { items } = await readList(client, '/v1/jobs', jobSchema, signal);
  const active = new Set(items.flatMap((job) => (job.Stop ? [] : `${job.Namespace}/${job.ID}`)));
  const revived = [...serviceJobs, ...periodicJobs].filter((name) => !active.has(name));
  const finished = new Set(
    items.flatMap((job) =>
      job.Status === 'dead' && !job.Stop ? `${job.Namespace}/${job.ID}` : [],
    ),
  );
  // The launches of a periodic job are meant to be repeated.
  const repeated = batchJobs.filter((name) => finished.has(name) && !/\/periodic-\d+$/.test(name));
  const named = (label: string, names: string[]) =>
    names.length === 0 ? [] : [`${label}: ${truncatedListText(names, MAX_NAMES)}.`];
  const again = [
    ...named('Stopped or missing now, but active in the backup', revived),
    ...named('Batch jobs that had not finished', batchJobs),
    ...named(
      'Periodic jobs, which start at once if a launch was due since the backup',
      periodicJobs,
    ),
  ];
  return applicableLines(
    repeated.length > 0 &&
      blocker(
        'nomad.finishedJobs',
        'Batch jobs that have finished since the backup would run again',
        `${truncatedListText(repeated, MAX_NAMES)}. Restore another backup or single objects. Or stop the Nomad agents of the clients, accept this, and stop these jobs before you start the agents.`,
        { acceptable: true },
      ),
    again.length > 0 &&
      warning(
        'nomad.jobsRunAgain',
        'Some jobs may run again',
        `${again.join(' ')} If a job must not run, stop the Nomad agents of the clients before the restore, and stop the job before you start them.`,
      ),
    stickyJobs.length > 0 &&
      warning(
        STICKY_CLAIMS.code,
        needTitle(STICKY_CLAIMS),
        [...named('Jobs', stickyJobs), STICKY_CLAIMS.detail].join(' '),
      ),
  );
}
