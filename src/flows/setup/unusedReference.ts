import type { ClusterConfig } from '../../core/config/parse';
import { secretName, WEBHOOK_BINDING } from '../../core/config/secrets';
import type { SetupCaller } from './caller';
import { isUsedBySchedules } from './recipientSecrets';

/** A stored secret is never replaced, because another configuration may use it. */
export async function unusedReference(
  caller: SetupCaller,
  { name, file }: ClusterConfig,
  field: string,
) {
  const text = await caller.readConfig(file);
  for (let number = 1; ; number++) {
    const reference = { secret: secretName(name, number === 1 ? field : `${field}${number}`) };
    const need = { field, reference, binding: WEBHOOK_BINDING, file, title: field };
    const stored = await caller.secrets.stored(need).catch(() => undefined);
    if (stored || text.includes(`"${reference.secret}"`)) continue;
    if (!(await isUsedBySchedules(caller, reference.secret))) return reference;
  }
}
