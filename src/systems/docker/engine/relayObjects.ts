import { textAt } from '../../shared/jsonValues';

/** On each object of a relay. Its value is the node ID of the manager that has the gateway. */
export const RELAY_LABEL = 'cluster-backup.relay';

/** Of containers and networks, of services and secrets, and of tasks. */
const LABEL_PATHS = [['Labels'], ['Spec', 'Labels'], ['Spec', 'ContainerSpec', 'Labels']];

/** Removes the objects of all relays from an engine's list, so that they are in no backup, plan or tree. */
export function withoutRelayObjects(response: unknown): unknown {
  if (!Array.isArray(response)) return response;
  return response.filter((object) =>
    LABEL_PATHS.every((path) => textAt(object, ...path, RELAY_LABEL) === undefined),
  );
}
