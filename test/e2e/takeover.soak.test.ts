import { takeoverTests } from "./takeoverWalk";
import { onLab } from "../onLab";

onLab("a fleet that is in use, and that a Linux machine leads", () => takeoverTests("linux"));
