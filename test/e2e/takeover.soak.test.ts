import { onLab } from "../onLab";
import { takeoverTests } from "./takeoverWalk";

onLab("a fleet that is in use, and that a Linux machine leads", () => takeoverTests("linux"));
