import { ask } from './engineApi';

/** Names of the containers that are paused on an engine. */
export async function pausedOn(socket: string): Promise<string[]> {
  const filters = encodeURIComponent(JSON.stringify({ status: ['paused'] }));
  const list = (await ask(socket, 'GET', `/containers/json?filters=${filters}`)) as {
    Names: string[];
  }[];
  return list.map(({ Names }) => (Names[0] ?? '').slice(1));
}

/** Returns the start time of each running container by ID. The result stays the same as long as no task ends. */
export async function startedAt(socket: string): Promise<Record<string, string>> {
  const list = (await ask(socket, 'GET', '/containers/json')) as { Id: string }[];
  const all = await Promise.all(
    list.map(async ({ Id }) => {
      const { State } = (await ask(socket, 'GET', `/containers/${Id}/json`)) as {
        State: { StartedAt: string };
      };
      return [Id, State.StartedAt] as const;
    }),
  );
  return Object.fromEntries(all.sort());
}
