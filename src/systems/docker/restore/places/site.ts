import type { DataSite } from '../../../../core/ports';
import { messageOf } from '../../../../core/errors';
import { mapConcurrently } from '../../../../core/util/concurrent';
import { againAfterBreak } from '../../../shared/http/link';
import { localRuns } from '../../../shared/localRuns';
import type { DockerConnections } from '../../cluster/connections';
import { holdContainers, releaseContainers } from '../../compose/projects/hold';
import { PARALLEL_REQUESTS } from '../../helperContainers/pathContainers';
import { holdServices, releaseService } from '../../swarm/restore/holdServices';
import { containerStateOf, serviceStateOf } from '../../inventory/heldState';
import { recordVolumes } from '../../inventory/recordVolumes';
import { keepingUnnamedVolumes } from '../../swarm/restore/keepUnnamed';
import { watchStarts } from './watchStarts';

/** Lets the core hold and release containers and services. */
export function dockerSite(docker: DockerConnections): DataSite {
  const releasedAt = new Map<string, number>();
  return {
    records: recordVolumes(docker),
    runs: localRuns(docker.journals),
    watchStarts(data, context) {
      releasedAt.clear();
      return watchStarts(docker, data, context, releasedAt);
    },
    async hold(users, context) {
      const reached = await docker.reach(context.signal, context.log);
      const services = users.flatMap((one) => serviceStateOf(one) ?? []);
      await keepingUnnamedVolumes(
        { reached, journals: docker.journals },
        services,
        context,
        (stopping) => holdServices(reached, services, docker.connection.timeouts.drain, stopping),
      );
      await holdContainers(reached, users, context);
    },
    async release(users, context) {
      const reached = await docker.reachAgain(context.signal, context.log);
      const problems = await releaseContainers(reached, users, context);
      for (const user of users)
        if (containerStateOf(user)?.running && !problems.has(user.id))
          releasedAt.set(user.id, performance.now());
      await mapConcurrently(users, PARALLEL_REQUESTS, async (user) => {
        const state = serviceStateOf(user);
        if (state === undefined) return;
        await againAfterBreak(() => releaseService(reached, state, context)).catch(
          (error: unknown) =>
            problems.set(
              user.id,
              `Service ${state.name} can't be started now: ${messageOf(error)}`,
            ),
        );
      });
      return problems;
    },
  };
}
