import { type Progress } from "./progress";
import { type LabService } from "./services";
import { type SharedPython } from "./sharedPython";

/** Default size of a host's disk in MiB. */
export const DISK_SIZE = 768;

export interface LabOptions {
  /** 1 to 8 letters and digits. @default one per checkout of the project */
  readonly id?: string;
  /** Path of the inventory. @default lab/lab.yaml */
  readonly inventory?: string;
  /** Path of the file that describes the machine at each address. @default lab/machines.yaml */
  readonly machines?: string;
  /** An ai-service folder to copy to every host, without its data and secrets. @default the stand-in */
  readonly checkout?: string;
  /** Changes the lab's copy of `checkout` before the hosts get it. */
  readonly adjustCheckout?: (copy: string) => void;
  /** An environment of this machine that is every host's interpreter. @default the hosts' own */
  readonly python?: SharedPython;
  /** Further Python packages, which the lab's index serves and the program installs. @default none */
  readonly requirements?: readonly string[];
  /** Whether the stack keeps its path forwarders. @default true, and false with `inUse`, as in a takeover */
  readonly paths?: boolean;
  /** Whether the stack gets an open relay, through which containers are reached. Needs `paths`. @default false */
  readonly relay?: boolean;
  /** Whether the stack gets the training loop and copies, if a container can train. Needs `relay`. @default false */
  readonly round?: boolean;
  /** Whether old daemons will run on the hosts, which then all have their packages. @default false */
  readonly inUse?: boolean;
  /** Further settings of the stack, by their keys. @default none */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** Size of each host's disk in MiB; the used part takes memory. @default DISK_SIZE, more with a checkout or requirements */
  readonly diskSize?: number;
  /** Services besides the hosts. @default none */
  readonly with?: readonly LabService[];
  readonly progress?: Progress;
  /** Aborts the creation; nothing of the lab is left then. */
  readonly signal?: AbortSignal;
}
