import type { Build } from '../../images/serviceBuilds';

/** Where a restore gets an image. */
export type ImageSource =
  | { from: 'engine' }
  | { from: 'registry'; name: string }
  | { from: 'backup'; folder: string }
  /** The backup has no digest. Only a pull shows whether the tag still refers to the image. */
  | { from: 'tag' };

/** What is known about the image of a container that is restored. */
export interface ImageLocation {
  /** Undefined if the recorded image can't be had, or is not wanted. */
  source: ImageSource | undefined;
  /** What the container's image name refers to on the engine. */
  tag: 'same' | 'other' | 'absent';
  /** What it refers to in the registry. `unknown`: some image. Undefined without an answer. */
  registryTag: 'same' | 'other' | 'unknown' | undefined;
  /** The folder of the tag's image in the backup, if the engine lacks the tag and `source` is undefined. */
  storedTag?: string | undefined;
  /** Set if a login at the registry is missing or was refused. */
  loginAdvice?: string | undefined;
}

/** What is known about the image of a service. `stored`: no engine has it, but the backup does. */
export type ServiceImageState =
  | 'found'
  | 'missing'
  | 'stored'
  | 'unknown'
  /** A login at its registry is missing or was refused. `engines` says which of them have the image. */
  | { loginAdvice: string; engines: 'all' | 'some' | 'none' };

/** A node on which a service's tag does not give the build of the backup. */
export interface WrongTag {
  node: string;
  /** The ID of the image that has the tag. */
  current: string | undefined;
  /** Whether the node has the build of the backup, under another name or none. */
  hasBuild: boolean;
}

/** What is known about the build of a service whose tag no registry has. */
export interface BuildLocation {
  tag: string;
  /** The tag is to refer to any of these. Each node may have built its own. */
  wanted: readonly Build[];
  /** Set if the backup has such a build. */
  folder: string | undefined;
  wrongTags: readonly WrongTag[];
  /** Whether a task of the existing service runs another build. */
  runsOther: boolean;
  /** Whether the tag is to refer to the newer build of another service. */
  losesBuild: boolean;
}
