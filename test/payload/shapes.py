"""
Finds the keys that a value in the agent's source can have, by following it back through variables
and calls to the dictionaries that it is built from.
"""

from __future__ import annotations

import ast
import functools
import pathlib

PAYLOAD = pathlib.Path(__file__).resolve().parents[2] / "payload"
FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
# This stands for the items of a list, and for keys that are computed.
ANY = "*"
# This marks a value from elsewhere, such as a file, which may have further keys.
UNKNOWN = "?"
# These return their first argument, or some of its items.
PASS_ON = {"sorted", "list", "reversed", "tuple"}


def merge(*shapes):
    """Returns the union of shapes. A shape maps each key to the shape of its value."""
    shapes = [shape for shape in shapes if shape]
    if len(shapes) == 1:
        return shapes[0]
    keys = {key for shape in shapes for key in shape}
    return {key: merge(*(shape[key] for shape in shapes if key in shape)) for key in keys}


def unknown():
    return {UNKNOWN: {}}


def key_of(node):
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ANY


def index_of(subscript):
    # Python 3.8 wraps it in another node.
    is_wrapped = type(subscript.slice).__name__ == "Index"
    return subscript.slice.value if is_wrapped else subscript.slice


def item_of(shape, key=ANY):
    found = [shape[one] for one in shape if one != UNKNOWN and (key == ANY or one in (key, ANY))]
    return merge(*found, unknown() if UNKNOWN in shape else {})


@functools.lru_cache(maxsize=None)
def own_nodes(node, kinds=None):
    """Returns the nodes of a module or function, but not those in its functions and classes."""
    if kinds:
        return [one for one in own_nodes(node) if isinstance(one, kinds)]
    nodes = []
    for child in ast.iter_child_nodes(node):
        nodes += (
            [child] if isinstance(child, (*FUNCTIONS, ast.ClassDef)) else [child, *own_nodes(child)]
        )
    return nodes


@functools.lru_cache(maxsize=None)
def nodes_with(node, name):
    """Returns the statements, loops and calls of a module or function that mention a variable."""
    kinds = (ast.Assign, ast.AnnAssign, ast.AugAssign, ast.For, ast.comprehension, ast.Call)
    return [one for one in own_nodes(node, kinds) if name in names_in(one)]


@functools.lru_cache(maxsize=None)
def names_in(node):
    return {one.id for one in ast.walk(node) if isinstance(one, ast.Name)}


@functools.lru_cache(maxsize=None)
def module(name):
    path = PAYLOAD / (name.replace(".", "/") + ".py")
    return Scope(ast.parse(path.read_text("utf-8")), None) if path.exists() else None


class Scope:
    """
    Stands for a module, or for one call of a function. `arguments` maps a parameter to its
    expression and the caller's scope.
    """

    def __init__(self, node, outer, arguments=None, callers=()):
        self.node, self.outer, self.arguments = node, outer, arguments or {}
        self.callers = (*callers, node)
        self.variables = {}

    def definition(self, node):
        """Returns what an expression names: a module, or a function with its scope."""
        if isinstance(node, ast.Attribute):
            owner = self.definition(node.value)
            return owner.definition(ast.Name(node.attr)) if isinstance(owner, Scope) else None
        if not isinstance(node, ast.Name):
            return None
        for one in own_nodes(self.node, (*FUNCTIONS, ast.ImportFrom)):
            if isinstance(one, FUNCTIONS) and one.name == node.id:
                return one, self
            for alias in one.names if isinstance(one, ast.ImportFrom) else ():
                if (alias.asname or alias.name) == node.id:
                    source = module(one.module)
                    inside = source and source.definition(ast.Name(alias.name))
                    return inside or module(f"{one.module}.{alias.name}")
        return self.outer and self.outer.definition(node)

    def class_home(self, node):
        """Returns the module of an object's class, if the object is made here."""
        if isinstance(node, ast.Name):
            statements = nodes_with(self.node, node.id)
            values = [pair for one in statements for pair in assignments(one)]
            node = next((value for target, value in values if is_name(target, node.id)), None)
        node = node.body if isinstance(node, ast.IfExp) else node
        if not isinstance(node, ast.Call):
            return None
        is_imported = isinstance(node.func, ast.Attribute)
        return self.definition(node.func.value) if is_imported else self.outer or self

    def is_library(self, node):
        imported = (alias.name for one in own_nodes(self.node, ast.Import) for alias in one.names)
        is_here = any(is_name(node, name) for name in imported)
        return is_here or bool(self.outer and self.outer.is_library(node))

    def calls(self, function, arguments=(), keywords=()):
        """Returns the scopes that a call may enter. A method may be any one of that name."""
        found = self.definition(function)
        if isinstance(found, tuple):
            targets = [(*found, 0)]
        elif isinstance(function, ast.Attribute) and not self.is_library(function.value):
            targets = [(*one, 1) for one in methods().get(function.attr, [])]
            home = self.class_home(function.value)
            targets = [one for one in targets if one[1] is home] or targets
        else:
            targets = []
        scopes = []
        for node, outer, skipped in targets:
            given = dict(zip([one.arg for one in node.args.args[skipped:]], arguments))
            given.update((one.arg, one.value) for one in keywords)
            if node not in self.callers:
                bound = {name: (value, self) for name, value in given.items()}
                scopes.append(Scope(node, outer, bound, self.callers))
        return scopes

    def result(self):
        returned = [self.shape(one.value) for one in own_nodes(self.node, ast.Return)]
        yielded = [{ANY: self.shape(one.value)} for one in own_nodes(self.node, ast.Yield)]
        return merge(*returned, *yielded)

    def shape(self, node):
        if node is None or isinstance(
            node, (ast.Constant, ast.Compare, ast.JoinedStr, ast.UnaryOp)
        ):
            return {}
        if isinstance(node, ast.Dict):
            return merge(
                *(
                    {key_of(key): self.shape(value)} if key else self.shape(value)
                    for key, value in zip(node.keys, node.values)
                )
            )
        if isinstance(node, ast.DictComp):
            return {ANY: self.shape(node.value)}
        if isinstance(node, (ast.ListComp, ast.GeneratorExp)):
            return {ANY: self.shape(node.elt)}
        if isinstance(node, (ast.List, ast.Tuple)):
            return {ANY: merge(*map(self.shape, node.elts))}
        if isinstance(node, ast.Starred):
            return item_of(self.shape(node.value))
        if isinstance(node, ast.IfExp):
            return merge(self.shape(node.body), self.shape(node.orelse))
        if isinstance(node, ast.BoolOp):
            values = node.values if isinstance(node.op, ast.Or) else node.values[-1:]
            return merge(*map(self.shape, values))
        if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
            return merge(self.shape(node.left), self.shape(node.right))
        if isinstance(node, ast.Subscript):
            whole = self.shape(node.value)
            index = index_of(node)
            return whole if isinstance(index, ast.Slice) else item_of(whole, key_of(index))
        if isinstance(node, ast.Name):
            return self.variable(node.id)
        return self.call(node) if isinstance(node, ast.Call) else unknown()

    def call(self, node):
        name = getattr(node.func, "id", None) or getattr(node.func, "attr", None)
        if name == "dict":
            return self.entries(node)
        if name in PASS_ON and node.args:
            return self.shape(node.args[0])
        if name == "cast":
            return self.shape(node.args[1])
        if name in ("get", "pop") and node.args and not self.definition(node.func):
            item = item_of(self.shape(node.func.value), key_of(node.args[0]))
            return merge(item, *map(self.shape, node.args[1:]))
        return self.returned(self.calls(node.func, node.args, node.keywords))

    def returned(self, scopes):
        return merge(*(one.result() for one in scopes)) if scopes else unknown()

    def entries(self, call):
        """Returns what the arguments of `dict` or `update` add."""
        named = [
            {one.arg: self.shape(one.value)} if one.arg else self.shape(one.value)
            for one in call.keywords
        ]
        return merge(*map(self.shape, call.args), *named)

    def variable(self, name):
        if name not in self.variables:
            # A value may be built from itself, so the second pass sees the result of the first.
            self.variables[name] = {}
            for _ in range(2):
                self.variables[name] = merge(*self.sources(name), *self.additions(name))
        return self.variables[name]

    def sources(self, name):
        """Returns the shapes of everything that is assigned to a variable."""
        found = []
        if name in self.arguments:
            value, caller = self.arguments[name]
            found.append(caller.shape(value))
        for one in nodes_with(self.node, name):
            if isinstance(one, (ast.For, ast.comprehension)) and is_name(one.target, name):
                found.append(item_of(self.shape(one.iter)))
            for target, value in assignments(one):
                if is_name(target, name):
                    found.append(self.shape(value))
        names = own_nodes(self.node, ast.Name)
        is_bound = any(one.id == name and isinstance(one.ctx, ast.Store) for one in names)
        return found or [self.outer.variable(name) if self.outer and not is_bound else unknown()]

    def additions(self, name):
        """Yields what is added to a variable in place, also by the functions that get it."""
        for one in nodes_with(self.node, name):
            for target, value in assignments(one):
                if isinstance(target, ast.Subscript) and is_within(target, name):
                    yield placed(target, self.shape(value))
            if not isinstance(one, ast.Call):
                continue
            if is_name(one.func, "guarded") and is_name(one.args[0], name):
                look = one.args[2]
                is_lambda = isinstance(look, ast.Lambda)
                found = self.shape(look.body) if is_lambda else self.returned(self.calls(look))
                yield {key_of(one.args[1]): found}
            elif isinstance(one.func, ast.Attribute) and is_within(one.func.value, name):
                if one.func.attr in ("update", "extend"):
                    yield placed(one.func.value, self.entries(one))
                elif one.func.attr in ("append", "insert", "setdefault"):
                    yield placed(one.func.value, {key_of(one.args[0]): self.shape(one.args[-1])})
            elif any(is_name(argument, name) for argument in one.args):
                for scope in self.calls(one.func, one.args, one.keywords):
                    for parameter, (value, _) in scope.arguments.items():
                        if is_name(value, name):
                            yield from scope.additions(parameter)


def is_name(node, name):
    return isinstance(node, ast.Name) and node.id == name


def is_within(node, name):
    return is_within(node.value, name) if isinstance(node, ast.Subscript) else is_name(node, name)


def placed(target, shape):
    """Returns what a variable gains if `target`, such as `facts["a"]["b"]`, gets this shape."""
    if not isinstance(target, ast.Subscript):
        return shape
    return placed(target.value, {key_of(index_of(target)): shape})


def assignments(node):
    """Yields each target of a statement with its value."""
    is_single = isinstance(node, (ast.AnnAssign, ast.AugAssign))
    for target in (
        [node.target] if is_single else node.targets if isinstance(node, ast.Assign) else []
    ):
        if isinstance(target, ast.Tuple) and isinstance(node.value, ast.Tuple):
            yield from zip(target.elts, node.value.elts)
        else:
            yield target, node.value


@functools.lru_cache(maxsize=None)
def methods():
    found = {}
    for path in sorted(PAYLOAD.glob("agent/**/*.py")):
        scope = module(".".join(path.relative_to(PAYLOAD).with_suffix("").parts))
        for owner in own_nodes(scope.node, ast.ClassDef):
            for one in (one for one in owner.body if isinstance(one, FUNCTIONS)):
                found.setdefault(one.name, []).append((one, scope))
    return found
