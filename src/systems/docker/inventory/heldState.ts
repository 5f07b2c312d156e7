import * as z from 'zod';
import type { RestoreRecord, PlaceUser } from '../../../core/model/restoreRecord';
import { objectAt, valueAt } from '../../shared/jsonValues';
import type { Definition } from '../archive/layout';
import { asRestarted } from '../cluster/stoppedServices';

const containerStateSchema = z.object({
  /** As `engineId`. */
  engine: z.string(),
  /** Its ID, so that a successor with the same name is left alone. */
  container: z.string().regex(/^\w+$/),
  name: z.string(),
  running: z.boolean(),
  paused: z.boolean().optional(),
  policy: z.string(),
  retries: z.number(),
});
/** What a held container returns to. */
export type ContainerState = z.infer<typeof containerStateSchema>;

/** The number of replicas is in the service's label, which is written in the same update as the stop. */
const serviceStateSchema = z.object({ service: z.string(), name: z.string() });
export type ServiceState = z.infer<typeof serviceStateSchema>;

export const containerStateOf = ({ state }: PlaceUser) =>
  containerStateSchema.safeParse(state).data;
export const serviceStateOf = ({ state }: PlaceUser) => serviceStateSchema.safeParse(state).data;

/** Returns the definitions as they are when no restore holds them, which is what backups store and plans compare. */
export function asReleased(
  definitions: readonly Definition[],
  records: readonly RestoreRecord[],
): Definition[] {
  const held = records.flatMap(({ users }) => users.flatMap((one) => containerStateOf(one) ?? []));
  return definitions.map((one) => {
    if (one.kind === 'service') return { ...one, value: asRestarted(one.value) };
    const state = held.findLast(({ container }) => container === one.value.Id);
    return state === undefined ? one : { ...one, value: releasedContainer(one.value, state) };
  });
}

function releasedContainer(
  value: Definition['value'],
  { running, paused, policy, retries }: ContainerState,
) {
  const RestartPolicy = { Name: policy, MaximumRetryCount: retries };
  const isStopped = running && valueAt(value, 'State', 'Running') !== true;
  return {
    ...value,
    HostConfig: { ...objectAt(value, 'HostConfig'), RestartPolicy },
    ...(isStopped && {
      State: { Status: paused ? 'paused' : 'running', Running: true, ExitCode: 0 },
    }),
  };
}
