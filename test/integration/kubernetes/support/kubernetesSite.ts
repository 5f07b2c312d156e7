import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { loadEncryptor } from '../../../../src/runtime/cluster/createClusterDependencies';
import type { BackupFile } from '../../../../src/core/model/model';
import { kubernetes } from '../../../../src/systems/kubernetes/definition';
import { temporaryFolder } from '../../../programs/folders';
import { ClusterSite } from '../../../support/clusterSite';
import { type ArchiveContent, readArchive } from '../../../support/kubernetes/archives';
import { FILES_ONLY } from '../../../support/filesOnly';

export { ENCRYPTED, PASSPHRASE, type SiteBackup } from '../../../support/clusterSite';

/** Fields that keep the objects of other tests out of a backup. */
export const onlyNamespaces = (...include: string[]) => ({
  namespaces: { include },
  clusterObjects: false,
});

export class KubernetesSite extends ClusterSite {
  /** Call `remove` at the end. */
  static async make(
    { kubeconfig }: { kubeconfig: string },
    fields: object = {},
  ): Promise<KubernetesSite> {
    const { path } = await temporaryFolder('kubernetes-site');
    // A busy machine must exceed no time limit.
    const timeouts = { connect: 300, headers: 300, idle: 300 };
    const site = new KubernetesSite(kubernetes, path, {
      system: 'kubernetes',
      kubeconfig,
      encryption: 'none',
      timeouts,
      ...FILES_ONLY,
      ...fields,
    });
    await site.configure({});
    return site;
  }

  async read({ path }: BackupFile): Promise<ArchiveContent> {
    if (path.endsWith('.gz')) return readArchive(await readFile(path));
    const encryptor = await loadEncryptor();
    return readArchive(
      await buffer(await encryptor.decrypt(createReadStream(path), this.decryption)),
    );
  }
}
