declare const __VERSION__: string;

/** The version in manifests and `--version`. The build inserts it. */
export const VERSION = __VERSION__;
