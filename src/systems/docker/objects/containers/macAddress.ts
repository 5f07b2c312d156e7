import { isAtLeast } from '../../../../core/util/versions';
import { objectAt, textAt, type JsonObject } from '../../../shared/jsonValues';
import type { DockerEngine } from '../../engine/engine';
import { EngineStatusError, unlessNotFound } from '../../engine/errors';
import { mainNetwork } from './references';

/** The last API that tells a fixed address from a generated one (moby, `getContainersByName`). */
const API_WITH_FIXED_MAC = '1.51';

/** Gives an inspected container the `Config.MacAddress` that Docker 29 leaves out. */
export async function addFixedMacAddress(
  engine: DockerEngine,
  id: string,
  container: JsonObject,
  signal: AbortSignal,
): Promise<void> {
  if (isAtLeast(API_WITH_FIXED_MAC, await engine.apiVersion(signal))) return;
  const request = { purpose: 'describe a container', api: API_WITH_FIXED_MAC, signal };
  let address: string | undefined;
  try {
    const older = await unlessNotFound(engine.json(`/containers/${id}/json`, request));
    address = textAt(older, 'Config', 'MacAddress');
  } catch (error) {
    if (!(error instanceof EngineStatusError) || error.status !== 400) throw error;
    // The engine refuses that API. Its current address may be a fixed one, so it is kept.
    address = textAt(
      container,
      'NetworkSettings',
      'Networks',
      mainNetwork(container) ?? 'bridge',
      'MacAddress',
    );
  }
  if (address) objectAt(container, 'Config').MacAddress = address;
}
