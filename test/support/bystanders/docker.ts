import { join } from 'node:path';
import { listAt, objectAt, textAt } from '../../../src/systems/shared/jsonValues';
import type { RunningEngine } from '../../programs/docker/engine';
import { waitFor } from '../../programs/wait';
import { engineRequest } from '../swarm/engineApi';
import { recordFolder } from './files';
import { processPath } from './plans';
import { type Recording, textWithout } from './watch';

const get = (engine: RunningEngine, path: string) => engineRequest(engine.socket, 'GET', path);
const list = async (engine: RunningEngine, path: string) => listAt(await get(engine, path));

/** The engines remove the containers of a relay a moment after its command has ended. */
export async function untilRelayIsGone(engines: readonly RunningEngine[]): Promise<void> {
  for (const engine of engines) {
    const isGone = async () => {
      const names = (await list(engine, '/containers/json?all=1')).flatMap((container) =>
        listAt(container, 'Names'),
      );
      return !JSON.stringify(names).includes('cluster-backup-relay') || undefined;
    };
    await waitFor('the relay to be removed', isGone, { timeoutMs: 120_000, everyMs: 100 });
  }
}

/**
 * Records the containers, volumes, networks and images of an engine.
 *
 * @param busyVolumes whose files a running program changes by itself
 */
export async function recordEngine(
  engine: RunningEngine,
  busyVolumes: readonly string[] = [],
): Promise<Recording> {
  const node = engine.hostname;
  const recording = await recordContainers(engine);
  for (const volume of listAt(await get(engine, '/volumes'), 'Volumes')) {
    const name = textAt(volume, 'Name') ?? '';
    const path = `volume/${node}/${name}`;
    // Older engines report the time of the folder's last change as the time of creation.
    recording[path] = textWithout(volume, 'CreatedAt');
    if (busyVolumes.includes(name)) continue;
    const folder = join(engine.dataRoot, 'volumes', name, '_data');
    Object.assign(recording, await recordFolder(path, folder));
  }
  for (const network of await list(engine, '/networks')) {
    if (textAt(network, 'Scope') === 'swarm') continue;
    recording[`network/${node}/${textAt(network, 'Name')}`] = textAt(network, 'Id') ?? '';
  }
  for (const image of await list(engine, '/images/json'))
    recording[`image/${node}/${textAt(image, 'Id')}`] = JSON.stringify(listAt(image, 'RepoTags'));
  return recording;
}

async function recordContainers(engine: RunningEngine): Promise<Recording> {
  const recording: Recording = {};
  for (const listed of await list(engine, '/containers/json?all=1')) {
    const id = textAt(listed, 'Id') ?? '';
    const service = textAt(listed, 'Labels', 'com.docker.swarm.service.name');
    if (service !== undefined) {
      // A swarm deletes the containers of ended tasks when it likes.
      if (textAt(listed, 'State') !== 'exited')
        recording[processPath(`${service}/${id}`)] = textAt(listed, 'State') ?? '';
      continue;
    }
    const container = await get(engine, `/containers/${id}/json`);
    const name = textAt(container, 'Name')?.slice(1) ?? '';
    const definition = ['Config', 'HostConfig'].map((member) => objectAt(container, member));
    recording[`container/${engine.hostname}/${name}`] = JSON.stringify([id, definition]);
    recording[processPath(name)] = textWithout(objectAt(container, 'State'), 'Health');
  }
  return recording;
}

/** Records the definitions of a swarm, and the settings of its nodes. */
export async function recordSwarm(manager: RunningEngine): Promise<Recording> {
  const recording: Recording = {};
  recording['swarm'] = JSON.stringify(objectAt(await get(manager, '/swarm'), 'Spec'));
  for (const kind of ['service', 'config', 'secret', 'node'])
    for (const object of await list(manager, `/${kind}s`)) {
      const name = textAt(object, 'Spec', 'Name') ?? textAt(object, 'Description', 'Hostname');
      const definition = [textAt(object, 'ID'), objectAt(object, 'Spec')];
      recording[`${kind}/${name}`] = JSON.stringify(definition);
    }
  for (const network of await list(manager, '/networks'))
    if (textAt(network, 'Scope') === 'swarm')
      recording[`network/${textAt(network, 'Name')}`] = textAt(network, 'Id') ?? '';
  return recording;
}
