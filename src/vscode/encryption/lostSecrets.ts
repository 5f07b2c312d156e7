import { secretNeeds, webhookNeeds } from '../../core/config/secretNeeds';
import type { SecretNeed } from '../../core/config/secrets';
import { commands } from '../../ids';
import { THIS_MACHINE } from '../../runtime/cluster/clusterEntry';
import { listText } from '../../text/figures';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { runCommand } from '../commands/runCommand';
import { askPreviousPassphrases } from './previousPassphrases';

/** Tells the user whose secrets VS Code has lost, and offers to enter them again. */
export async function reportLostSecrets(services: Services): Promise<void> {
  const { store, ui } = services;
  const { secrets } = services.machines.local;
  const affected: { entry: ClusterEntry; lost: SecretNeed[] }[] = [];
  for (const entry of store.entriesOn(THIS_MACHINE)) {
    const needs = [...secretNeeds(entry.config, entry.definition), ...webhookNeeds(entry.config)];
    const lost: SecretNeed[] = [];
    for (const need of needs) if (await secrets.isLost(need)) lost.push(need);
    if (lost.length > 0) affected.push({ entry, lost });
  }
  if (affected.length === 0) return;
  const names = listText(affected.map(({ entry }) => entry.config.name));
  const answer = await ui.warn(
    {
      text: `VS Code has lost the stored secrets of ${names}.`,
      more: 'Its keyring may have changed. The backups are unchanged.',
      next: 'Enter the secrets again.',
    },
    'Enter Secrets…',
  );
  if (answer === undefined) return;
  await runCommand(services, commands.enterSecrets, async () => {
    for (const { entry, lost } of affected) {
      for (const need of lost) {
        // Clusters can share a secret, so it may be stored again by now.
        await secrets.storedOrPrompt(need);
      }
      if (lost.some(({ opens }) => opens)) await askPreviousPassphrases(services, entry);
    }
  });
}
