import { engineRequest } from './engineApi';

/** Names of the containers that are paused on an engine. */
export async function listPausedContainers(socket: string): Promise<string[]> {
  const filters = encodeURIComponent(JSON.stringify({ status: ['paused'] }));
  const list = (await engineRequest(socket, 'GET', `/containers/json?filters=${filters}`)) as {
    Names: string[];
  }[];
  return list.map(({ Names }) => (Names[0] ?? '').slice(1));
}

/** Returns the start time of each running container by ID. The result stays the same as long as no task ends. */
export async function containerStartTimes(socket: string): Promise<Record<string, string>> {
  const list = (await engineRequest(socket, 'GET', '/containers/json')) as { Id: string }[];
  const all = await Promise.all(
    list.map(async ({ Id }) => {
      const { State } = (await engineRequest(socket, 'GET', `/containers/${Id}/json`)) as {
        State: { StartedAt: string };
      };
      return [Id, State.StartedAt] as const;
    }),
  );
  return Object.fromEntries(all.sort());
}
