import type { Services } from '../services';
import { chooseCluster, type ClusterArgument } from '../commands/choose';
import { PALETTE_CAPABILITIES as CAN } from '../commands/paletteCapabilities';
import { restoreBackup } from './restoreBackup';

/** *Select a Secret to Restore…*: a restore whose plan has only the secret that the user names. */
export async function restoreSecret(services: Services, argument?: ClusterArgument): Promise<void> {
  const entry = await chooseCluster(services, argument, 'Select a cluster', CAN.byName);
  const question = entry.definition.capabilities.secretByName;
  if (question === undefined) return;
  const name = await services.ui.input({
    title: `Restore a secret of ${entry.config.name}`,
    prompt: question.prompt,
    placeHolder: question.example,
  });
  if (name.trim() === '') return;
  const choices = { only: [{ kind: question.kind, name: name.trim() }] };
  await restoreBackup(services, { ...argument, entry }, { dryRun: false, choices });
}
