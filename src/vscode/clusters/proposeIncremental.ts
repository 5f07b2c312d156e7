import { editConfig } from '../../core/config/edit';
import { largeDataText, turnOnAdvice } from '../../core/incremental/advice';
import { changeConfigText, configFileOf } from '../configText';
import type { Services } from '../services';
import type { ClusterEntry } from '../store/clusterStore';
import { fitDialog } from '../ui/messages/dialog';
import { WIZARD_TITLE } from './clusterWizard';

/** Proposes incremental backups for a new cluster with large data. @returns the cluster with the choice */
export async function proposeIncremental(
  services: Services,
  entry: ClusterEntry,
): Promise<ClusterEntry> {
  const { machines, store, ui } = services;
  if (entry.definition.capabilities.dataSize === undefined) return entry;
  const { name, encryption } = entry.config;
  const bytes = await measure(services, entry);
  const proposal = await machines.of(entry).call('proposeIncremental', { name, encryption, bytes });
  if (proposal === undefined) return entry;
  if (proposal.missing.length > 0) {
    const missing = proposal.missing.map((one) =>
      one.code === 'restic.needsPassphrase' && encryption === 'none'
        ? { ...one, next: 'Run "Encrypt Backups…".' }
        : one,
    );
    void ui.info({
      text: `Incremental backups would save space for ${name}.`,
      more: largeDataText(bytes),
      next: turnOnAdvice({ missing }),
    });
    return entry;
  }
  const answer = await ui.decide({
    ...fitDialog(
      `Make incremental backups of ${name}?`,
      [largeDataText(bytes)],
      ['restic then runs in a container on each node. A restore needs restic too.'],
    ),
    buttons: ['Turn On'],
    leave: 'Not Now',
  });
  if (answer === undefined) return entry;
  await changeConfigText(services, configFileOf(entry), (text) =>
    editConfig(text, ['clusters', name, 'incremental'], true),
  );
  return store.entries.find(({ key }) => key === entry.key) ?? entry;
}

/** @returns 0 if the user cancels */
async function measure({ machines, store, ui }: Services, entry: ClusterEntry): Promise<number> {
  const config = { ...entry.config, encryption: 'none' as const };
  const cluster = await store.resolve({ ...entry, config }, 'storedOrPrompt');
  const abort = new AbortController();
  const bytes = machines
    .of(entry)
    .call('measureData', { cluster }, { signal: abort.signal, own: true });
  const step = { title: WIZARD_TITLE, canGoBack: false };
  if ((await ui.busyStep(step, 'Measuring the data…', bytes)) === 'loaded') return bytes;
  abort.abort();
  return 0;
}
