import type * as z from 'zod';
import { perCaller } from '../core/advice';
import { errorTable } from '../core/errors';

/** Trying again does not end other errors, and refused logins get an address banned. */
export const PASSING_ERRORS = /^server\.(lost|unreachable)$/;

/** Errors of the connection to a server. */
export const serverErrors = errorTable('server', {
  /** The address of a server can't be used. */
  badAddress: {
    category: 'usage',
    next: 'Write it as ssh://USER@HOST, or as kubernetes://CONTEXT/NAMESPACE for an agent in Kubernetes.',
  },
  /** The login to a server failed, or the server took too long. */
  unreachable: {
    category: 'failed',
    next: 'Check that the server runs, and that you can log in to it from a terminal.',
  },
  /** The server responds, but has refused the user, the key or the password. */
  denied: {
    category: 'failed',
    next: 'Check the user, and that you can log in from a terminal. If your key has a passphrase, run "ssh-add".',
  },
  /** ssh does not have the server's host key, or has another one. */
  hostKey: {
    category: 'refused',
    next: "Log in once with ssh in a terminal, and compare the key's fingerprint with that of the server.",
  },
  /** Cluster Backup is not installed on the server, or does not start. */
  notInstalled: {
    category: 'refused',
    fix: 'updateServer',
    next: 'Update the server to install it.',
  },
  /** The server has an older version of Cluster Backup, which does not fit this one. */
  outdated: {
    category: 'refused',
    fix: 'updateServer',
    next: 'Update the server. Its schedules keep running until then.',
  },
  /** The server has a newer version of Cluster Backup, which does not fit this one. */
  newer: { category: 'refused', next: 'Update Cluster Backup on this machine.' },
  /** The connection ended, or was silent for too long. */
  lost: { category: 'failed', next: 'Check the network, and try again.' },
  /** The connection was lost during work that the server finishes by itself. Its result is not known here. */
  goesOn: {
    category: 'failed',
    fix: 'showActivity',
    next: 'When the server responds again, see its activity log for the result.',
  },
  /** The process that did the work on the server ended without a result, for example in a restart. */
  interrupted: {
    category: 'failed',
    fix: 'showActivity',
    next: "Check the cluster's status, which says what is left to do.",
  },
  /** A message is too large, or is not one of Cluster Backup. */
  badMessage: {
    category: 'failed',
    fix: 'updateServer',
    next: 'Select less data. If that does not help, update the server.',
  },
  /** The server has passed a limit of bytes, values or time, so its connection was closed. */
  overLimit: {
    category: 'failed',
    next: 'Select less data, or log in to the server and use the command line there.',
  },
});

export const NO_EXEC_STEP =
  'Check that the home folder is mounted without "noexec", or log in as a user whose home folder may run programs.';

export const updateCommand = (server: string): string => `"cluster-backup init --server ${server}"`;

export function badReplyError(server: string, cause?: unknown): Error {
  const otherwise = 'If it is up to date, report this as a bug.';
  return serverErrors.badMessage({
    message: `The server ${server} has sent a reply that is not valid.`,
    next: perCaller(
      `To update the server, run ${updateCommand(server)}. ${otherwise}`,
      `Update the server. ${otherwise}`,
    ),
    cause,
  });
}

/** @throws `server.badMessage` */
export function parseReply<T>(server: string, schema: z.ZodType<T>, reply: unknown): T {
  const parsed = schema.safeParse(reply);
  if (parsed.success) return parsed.data;
  throw badReplyError(server, parsed.error);
}
