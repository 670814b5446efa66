import { takeoverTests } from "./takeoverWalk";
import { onLab } from "../onLab";

onLab("a fleet that is in use, and that a Mac leads", () => takeoverTests("mac"));
