import { agreedLeader } from "../../../lab/fleet/training";

const leads = (name: string) => ({ node_id: name, role: "leader", leader_id: name });
const follows = (leader: string | null) => ({ node_id: "w", role: "follower", leader_id: leader });

it.each([
  ["all follow one node", [follows("a"), leads("a")], "a"],
  ["two nodes lead", [leads("a"), leads("b"), follows("a")], null],
  ["a node follows nobody", [leads("a"), follows(null)], null],
  ["the named leader does not answer", [follows("a")], null],
  ["no daemon answers", [], null],
])("the agreed leader when %s", (_, views, leader) => {
  expect(agreedLeader(views)).toBe(leader);
});
