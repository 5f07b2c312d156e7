/* Guides teach `docker service inspect > FILE` as a swarm's backup. Such a file is read as an archive of its services. */
import { buffer } from 'node:stream/consumers';
import { snapshotErrors } from '../../../archives/snapshotErrors';
import { decodeText } from '../../../core/util/textEncoding';
import type { VendorFile } from '../../../core/ports';
import { tryParse } from '../../../core/util/catchErrors';
import { fromJson, isObject, textAt, valueAt } from '../../shared/jsonValues';
import { createSwarmArchive } from './archiveWriter';
import { SERVICE_LIST, type Definition, type SwarmManifest } from './layout';
import { ONE_FILE_VERSION } from './versions';

/** The end of one output and the start of the next, as `>>` or `--format` leave them. Docker indents all inner values. */
const BETWEEN_OUTPUTS = /(?<=[\]}])\s*\n(?=[[{])/;

/** @throws `snapshot.badDefinition` */
export async function archiveOfServiceList({ name, bytes, modified }: VendorFile): Promise<Buffer> {
  const services = servicesIn(decodeText(bytes, name, snapshotErrors.badDefinition).text);
  const writer = createSwarmArchive();
  async function write(): Promise<void> {
    await writer.manifest(manifestOf(name, modified, services.length));
    for (const service of services) await writer.definition(service);
    await writer.finish(modified);
  }
  const [archive] = await Promise.all([buffer(writer.stream), write()]);
  return archive;
}

/** Of several outputs for one service, the last one counts. */
function servicesIn(text: string): Pick<Definition, 'kind' | 'name' | 'value'>[] {
  const values = text.split(BETWEEN_OUTPUTS).flatMap((output) => tryParse(() => fromJson(output)));
  const services = values.map((value) => {
    const name = textAt(value, 'Spec', 'Name');
    if (isObject(value) && name && isObject(valueAt(value, 'Spec', 'TaskTemplate')))
      return [name, { kind: 'service', name, value }] as const;
    throw snapshotErrors.badDefinition({
      message: `The output of "${SERVICE_LIST}" is cut off, or has something else than services.`,
      next: 'Open the file as text, and keep only the complete services.',
    });
  });
  return [...new Map(services).values()];
}

function manifestOf(name: string, modified: Date, services: number): SwarmManifest {
  return {
    format: 'cluster-backup/swarm',
    version: ONE_FILE_VERSION,
    created: modified.toISOString(),
    by: SERVICE_LIST,
    cluster: name,
    // The file does not say where it was made.
    engine: { name: '', version: '', apiVersion: '' },
    swarm: { id: '', nodes: 0, managers: 0, autolock: false },
    mode: 'live',
    parts: ['definitions'],
    definitions: { service: services },
    volumes: [],
    left: [],
    notes: [],
  };
}
