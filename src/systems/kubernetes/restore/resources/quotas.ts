import { isDeepStrictEqual } from 'node:util';
import { type JsonObject, objectAt, omitKeys } from '../../../shared/jsonValues';
import type { Step } from '../step';

const OBJECT_COUNT = /^(count\/.+\..+|(count\/)?replicationcontrollers)$/;

/** A quota limits pods from the start. It counts the objects after it only at the end, because they may have exceeded it. */
export function adaptQuota(step: Step): void {
  const hard = objectAt(step.wanted, 'spec', 'hard');
  const counts = Object.keys(hard).filter((key) => OBJECT_COUNT.test(key));
  if (counts.length > 0) step.meanwhile = { hard: omitKeys(hard, ...counts) };
  step.awaitsEnforcement = true;
}

/** The server enforces only the limits that a controller has copied to the status. */
export function isEnforced(quota: JsonObject): boolean {
  return isDeepStrictEqual(objectAt(quota, 'spec', 'hard'), objectAt(quota, 'status', 'hard'));
}
