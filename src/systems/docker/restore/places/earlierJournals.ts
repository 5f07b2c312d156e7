import * as z from 'zod';
import type { DataSite, RunContext } from '../../../../core/ports';
import { listText } from '../../../../text/figures';
import { journalFields, readInterruptedJournals, removeJournal } from '../../../shared/journal';
import type { ClusterEngines } from '../../cluster/engines';
import { containerUser } from '../../compose/projects/hold';
import { isContainerRunning } from '../../objects/containers/createRequest';
import { liveMembers } from '../../compose/projects/members';
import { readTarget } from '../../changes/target';

/* Earlier releases recorded stopped containers and half-restored data only in a journal on their own machine. */

const journalSchema = z.object({
  ...journalFields,
  stopped: z.array(z.object({ id: z.string(), name: z.string(), unfinished: z.array(z.string()) })),
});

const readJournals = ({ journals }: ClusterEngines) =>
  readInterruptedJournals(`${journals}-stopped`, journalSchema);

export async function interruptedStops(docker: ClusterEngines): Promise<string[]> {
  return (await readJournals(docker)).map(({ since, stopped }) => {
    const names = listText(stopped.map(({ name }) => name)) || 'containers';
    return `a restore of ${since} stopped ${names}, and did not finish`;
  });
}

/** Turns each journal into the record of an interrupted restore, which the core then deals with. */
export async function migrateStops(
  docker: ClusterEngines,
  site: DataSite,
  context: RunContext,
): Promise<void> {
  for (const { since, stopped, path } of await readJournals(docker)) {
    const live = await readTarget(await docker.reach(context.signal, context.log), context);
    const users = liveMembers(live).flatMap((member) => {
      const entry = stopped.find(({ id }) => id === member.id);
      if (entry === undefined || isContainerRunning(member.value)) return [];
      const user = containerUser(member, member.on, entry.unfinished);
      return { ...user, state: { ...user.state, running: true } };
    });
    const marks = [...new Set(users.flatMap(({ places }) => places))].map((id) => ({ id }));
    const run = await site.runs.begin(context);
    try {
      await site.records.save(
        {
          version: 1,
          id: run.id,
          since,
          hasEnded: true,
          users,
          marks,
          completed: [],
          finish: [],
          back: [],
        },
        context.signal,
      );
      await site.hold(users, context);
    } finally {
      await run.end(false);
    }
    await removeJournal(path);
  }
}
