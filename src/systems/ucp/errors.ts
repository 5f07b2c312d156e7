import { errorTable } from '../../core/errors';

/** Docker UCP and Mirantis MKE. */
export const ucpErrors = errorTable('ucp', {
  /** The engine has no container `ucp-controller`. */
  notInstalled: {
    category: 'refused',
    next: 'Configure the engine of a manager on which UCP or MKE 3 is installed. For MKE 4, use the cluster type "kubernetes" for workloads, and "mkectl backup" for MKE itself.',
  },
  /** The label of `ucp-controller` contains no version. */
  unknownVersion: {
    category: 'refused',
    next: 'Check the label com.docker.ucp.version of the container ucp-controller.',
  },
  /** MKE 4 is installed, a different product without this kind of backup. */
  otherProduct: {
    category: 'refused',
    next: 'For MKE 4, use the cluster type "kubernetes" for workloads, and "mkectl backup" for MKE itself.',
  },
  /** The installed UCP is older than 2.0. */
  tooOld: { category: 'refused', next: 'First update it to 2.0 or later.' },
  /** The chosen manager is not in this cluster, or its engine is not configured. */
  unknownManager: {
    category: 'usage',
    next: 'Choose a manager of this cluster whose engine is in the configuration. The Clusters view and the command line list them.',
  },
  /** No manager can make a backup now. The message says why for each one. */
  noManager: {
    category: 'refused',
    next: 'Add the engines of other managers to `engines`, or fix the problem in the message.',
  },
  /** The engine of that manager has no image of the installed version. */
  imageMissing: {
    category: 'refused',
    next: 'Pull the image on that manager, or load it there with docker load.',
  },
  /**
   * UCP runs only one command at a time, and another one is running on a manager, or has left its container `ucp`.
   * The message says where and what it is, since when, and whether Cluster Backup started it.
   */
  busy: {
    category: 'refused',
    next: 'Wait until it has finished. Or check it with docker logs ucp, and remove it with docker rm.',
  },
  /**
   * `encryptedBy` is `product`, but the backups of this cluster are not encrypted with a passphrase, which is all
   * that UCP supports.
   */
  needsPassphrase: {
    category: 'usage',
    next: 'Set `encryption` to a passphrase, or `encryptedBy` to `us`.',
  },
  /** A backup over the HTTP API was refused, because UCP can't encrypt it for the cluster's public keys. */
  onlyPassphrase: {
    category: 'refused',
    next: 'Back up in mode "container", whose file Cluster Backup encrypts for the keys. Or set `encryption` to a passphrase.',
  },
  /** The passphrase is too short for UCP. Nothing was started. */
  passphraseTooShort: { category: 'usage', next: 'Choose a longer passphrase.' },
  /**
   * The UCP command failed. The message contains its text. Its container was removed, and the containers that it
   * had stopped are running again.
   */
  failed: {
    category: 'failed',
    next: 'Fix the problem that UCP or MKE reported, then try again. No partial backup was kept.',
  },
  /** The UCP container produced no output for `timeouts.silence`. It was stopped and removed. */
  silent: {
    category: 'failed',
    next: 'Check the logs of the UCP containers, or raise `timeouts.silence`. No partial backup was kept.',
  },
  /**
   * UCP up to 3.1 stops its containers during a backup. After an interrupted backup, some of them could not be
   * started again.
   */
  notStarted: {
    category: 'failed',
    next: 'Start them with docker start on that manager. The next backup, or the next start of Cluster Backup, also tries to start them.',
  },
  /** The file that `apiCaFile` names can't be read. */
  badCaFile: {
    category: 'usage',
    fix: 'openConfiguration',
    next: 'Set `apiCaFile` to a file with PEM certificates.',
  },
  /**
   * `uninstall-ucp` did not finish within `timeouts.uninstall`, or reported a timeout of its own. Nothing was
   * restored.
   */
  uninstallTimeout: {
    category: 'failed',
    next: 'Nothing has been restored yet. On a manager, run docker service rm ucp-uninstall-agent (and ucp-uninstall-agent-win, if it is listed). Then restore again.',
  },
  /** `uninstall-ucp` failed, or left containers behind. Nothing was restored. */
  uninstallFailed: {
    category: 'failed',
    next: 'Nothing has been restored yet. Fix the problem in the message, then restore again.',
  },
  /**
   * UCP did not accept the backup, and nothing was restored. The message contains its text, and says whether the
   * previous installation has already been uninstalled.
   */
  restoreRefused: {
    category: 'refused',
    next: 'Fix the problem that UCP reports, then restore again.',
  },
  /** The restore started, but then failed. The message contains the text of UCP, and what is installed now. */
  restoreFailed: {
    category: 'failed',
    next: 'Restore again: the new plan shows what is installed now, and can uninstall it first.',
  },
  /**
   * The restore is complete, but not every manager with UCP responded to `/_ping` with 200 within
   * `timeouts.healthy`. The message names them.
   */
  notHealthy: {
    category: 'failed',
    next: 'The restore itself has finished. Check the containers whose names start with ucp- on that manager (docker ps, docker logs ucp-controller). If they only need more time, raise `timeouts.healthy`. If the certificate is not trusted, set `apiCaFile` to the file of its CA.',
  },
});
