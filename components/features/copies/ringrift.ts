/** Scripts that were written against 0.4.0 import RingRift's rules for copies from this path. */

export { RINGRIFT_COPIES } from "../../ringrift/copies";
