using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Tests.Baseline;

/// <summary>Changes of a contract, with the verdict for each.</summary>
internal static class Changes
{
    private const string Shared = """
        using System.Collections.Immutable;
        using Nerdbank.MessagePack;
        using Packed = MessagePack.MessagePackObjectAttribute;
        using At = MessagePack.KeyAttribute;

        record Page<T>(T[] Items);
        class Scale(int factor) : MessagePackConverter<int>
        {
            public override int Read(ref MessagePackReader r, SerializationContext c) => r.ReadInt32() / factor;
            public override void Write(ref MessagePackWriter w, in int v, SerializationContext c) => w.Write(v * factor);
        }
        class Cents() : Scale(100);
        class Mills() : Scale(1000);
        namespace MessagePack
        {
            class MessagePackObjectAttribute(bool names = false) : Attribute;
            class KeyAttribute(object key) : Attribute;
            class UnionAttribute(int key, Type type) : Attribute;
            class MessagePackFormatterAttribute(Type type) : Attribute;
        }
        """;

    private const string Ignores = "[System.Text.Json.Serialization.JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]";
    private const string GainsY =
        "[System.Text.Json.Serialization.JsonDerivedType(typeof(X), 1)«|, System.Text.Json.Serialization.JsonDerivedType(typeof(Y), 2)»]";
    private const string Tolerant = Ignores + GainsY;
    private const string FallsBack = "[RpcFallbackType(typeof(U))]" + GainsY + "interface M; record X : M;";
    private const string Failure = "class Gone : Exception { public int Id { get; set; } }";

    public static Change[] All { get; } = [.. Members(), .. Types(), .. Keys(), .. Enums(), .. Unions(), .. Attributed(), .. Methods(), .. Nested()];

    /// <summary>One version of all contracts. Change 7 is the service "s7" in the namespace N7.</summary>
    public static CSharpCompilation Compile(bool isNew, bool withValues = false) => BaselineProject.Compile(Change.Version(
        Shared + string.Concat(All.Select((c, i) => withValues && c.Value is null ? "" : $$"""

            namespace N{{i}}
            {
                [RpcService("s{{i}}")] interface IService { {{c.Method}} }
                {{c.Types}}
                {{(withValues ? $"static class Sample {{ public static M Value => {c.Value}; }}" : "")}}
            }
            """)),
        isNew));

    private static Change[] Members() =>
    [
        new("!'m.A' was renamed to or replaced by 'B'", "record M(int «A|B»);", "new(1)"),
        new("!'m.A' was renamed", "record M(«int A|long B» = 0);", "new(1)"),
        new("!'m.ID' changed its name on the wire from 'Id' to 'ID'", "record M(int «Id|ID» = 0);", "new(1)"),
        new("!'m.A' changed its name", "record M([property: PropertyShape(Name = \"«x|y»\")] int A, [property: PropertyShape(Name = \"«y|x»\")] int B);", "new(1, 2)"),
        new("", "record M(«int A|[property: PropertyShape(Name = \"A\")] int B»);", "new(1)"),
        new("!'m.B' is new", "record M(int A«|, int B»);", "new(1«|, 0»)"),
        new("!'m.B' was removed", "class M { «public required int B { get; init; }|» }", "new() { «B = 0|» }"),
        new("+'m.B' is new", "record M(int A«|, int B = 5»);", "new(1)"),
        new("+'m.B' was removed", "record M(int A«, int B = 5|»);", "new(1)"),
        new("!'m.A' changed from optional to required", "record M(int A« = 0|»);", "new(0)"),
        new("!'m.A' changed from required to optional", "record M(int A«| = 0»);", "new(0)"),
        new("!'m.A' can now be null", "record M(string«|?» A);", "new(A: null!)"),
        new("!'m.A' now refuses null", "record M(int«?|» A);", "new(A: default)"),
        new("!'m.A' now refuses null", "#nullable «disable|enable»\nrecord M(string A);\n#nullable enable", "new(A: null!)"),
        new("", "class M { public string«|?» A { get; set; } }", "new()"),
        new("", "record M(«int A, int B|int B, int A»);", "new(A: 1, B: 2)"),
        new("", "«class M { public required string A { get; init; } }|record M(string A);»", "«new() { A = \"a\" }|new(\"a\")»"),
        new("", "«class|record struct» M { public int A { get; set; } }", "new() { A = 1 }"),
        new("", "class B { «|public int A;» } class M : B { «public int A { get; set; }|public int Twice => 2 * A;» }", "new() { A = 1 }"),
        new("!'m.A' changed from int to long", "record M(List<M> Next, «int|long» A);", "new([], «int|long».MaxValue)"),
        new("", "record M(«M|O»? Next, int A); record O(M? Next, int A);", "new(new(new(null, 1), 2), 3)"),
        new("!'m.B.V' changed", "record M(X A, «X|Y» B); record X(int V); record Y(string V);", "new(new(1), new(«1|\"1\"»))"),
    ];

    private static Change[] Types() =>
    [
        new("", "record M(«List<int>|int[]» A, «float[]|IReadOnlyList<float>» B, «Queue<int>|ImmutableArray<int>» C);", "new([1], [2], «new([3, 4])|[3, 4]»)"),
        new("", "record M(«byte[]|ReadOnlyMemory<byte>» A);", "new(new byte[] { 1 })"),
        new("", "record M(«Dictionary|SortedDictionary»<int, int> A, «HashSet|ISet»<int> B);", "new(new() { [1] = 2 }, new HashSet<int> { 1 })"),
        new("!'m.A' changed from byte[]", "record M(«byte[]|List<byte>» A);", "new([1])"),
        new("!'m.A' changed from", "record M(«List|HashSet»<int> A);", "new([1, 1])"),
        new("!'m.A' changed from", "record M(int[,«|,»] A);", "new(new int[1, 1«|, 1»])"),
        new("!'m.A' changed from System.Guid to string", "record M(«Guid|string» A);", "new(Guid.Empty«|.ToString()»)"),
        new("!'m.A[]' can now be null", "record M(List<int«|?»> A);", "new([default])"),
        new("", "record M(List<string«|?»> A, Page<string«|?»> B);", "new([null!], new([null!]))"),
        new("!'m.A' changed from int via Cents to int via Mills", "record M([property: MessagePackConverter(typeof(«Cents|Mills»))] int A);", "new(1)"),
        new("!'m.A' changed from int to int via Cents", "record M(int B, «|[property: MessagePackConverter(typeof(Cents))]» int A);", "new(1, 1)"),
        new(
            "!'m' changed from int to string",
            "[TypeShape(Marshaler = typeof(C))] record M; "
                + "class C : IMarshaler<M, «int|string»> { public «int|string» Marshal(M? m) => «1|\"1\"»; public M Unmarshal(«int|string?» v) => new(); }",
            "new()"),
    ];

    private static Change[] Keys() =>
    [
        new("", "record M([property: Key(0)] int «A|B»);", "new(1)"),
        new("!'m.A' changed its position on the wire from 0 to 1", "record M([property: Key(«0|1»)] int A, [property: Key(«1|0»)] int B);", "new(1, 2)"),
        new("!'m' changed from", "record M(«|[property: Key(0)]» int A);", "new(1)"),
        new("+'m.A' is new", "class M { «|[Key(0)] public int A;» }", "new()"),
        new("+'m.B' is new", "class M { [Key(0)] public int A; «|[Key(2)] public int B;» }", "new() { A = 1 }"),
        new("!'m.B' is new and can't be null", "class M { [Key(1)] public int A; «|[Key(0)] public int B;» }", "new() { A = 1 }"),
        new("!'m.B' was removed and can't be null", "class M { [Key(1)] public int A; «[Key(0)] public string B = \"\";|» }", "new() { A = 1 }"),
        new("+'m.B' was removed", "class M { [Key(1)] public int A; «[Key(0)] public int? B;|» }", "new() { A = 1 }"),
        new("+'m.B' is new", "class M { [Key(1)] public int A; «|[Key(0)] public int B { get; private set; }» }", "new() { A = 1 }"),
        new("", "record M((int «X|Left», int «Y|») A);", "new((1, 2))"),
        new("!'m.A.Item3' is new", "record M((int, int«|, int») A);", "new((1, 2«|, 3»))"),
        new("!'m.A.X' changed its position", "record M((int, int, int, int, int, int, int, int «X|Y», int «Y|X») A);", "new((0, 0, 0, 0, 0, 0, 0, «1, 2|2, 1»))"),
    ];

    private static Change[] Enums() =>
    [
        new("!'m.B' changed its number from 1 to 2", "enum M { A, «|New,» B }", "M.B"),
        new("!'m.B' was removed", "enum M { A, «B = 1|C = 2» }", "M.«B|C»"),
        new("+'m.B' is new", "enum M { A, «|B» }", "(M)1"),
        new("", "enum M { A, «B|C» }", "M.«B|C»"),
        new("", "enum M { A, «Alias = A|» }", "M.«Alias|A»"),
        new("", "enum M : «byte|long» { A = 200 }", "M.A"),
        new("!'m.B' doesn't fit the byte", "enum M : «byte|ulong» { A, «|B = ulong.MaxValue» }", "M.«A|B»"),
        new("", "record M(«E|Moved.F» A); «enum E { X = -1 }|namespace Moved { enum F { X = -1 } }»", "new(«E|Moved.F».X)"),
    ];

    private static Change[] Unions() =>
    [
        new("", "[DerivedTypeShape(typeof(«X|Y»), Tag = 1)] record M; record «X|Y» : M;", "new «X|Y»()"),
        new("", "[DerivedTypeShape(typeof(«X)|Y), Name = \"X\"»)] record M; record «X|Y» : M;", "new «X|Y»()"),
        new("", "[DerivedTypeShape(typeof(«X|Y»)), DerivedTypeShape(typeof(«Y|X»))] record M; record X : M; record Y : M;", "new X()"),
        new("!'m' no longer has the derived type X", "[DerivedTypeShape(typeof(«X|Y»))] record M; record «X|Y» : M;", "new «X|Y»()"),
        new("!'m' changed the tag of its derived type X from 'X' to 5", "[DerivedTypeShape(typeof(X)«|, Tag = 5»)] record M; record X : M;", "new X()"),
        new("!'m' changed the tag", "[DerivedTypeShape(typeof(X), Tag = «1|2»), DerivedTypeShape(typeof(Y), Tag = «2|1»)] record M; record X : M; record Y : M;", "new X()"),
        new("!'m' has the new derived type Y", "[DerivedTypeShape(typeof(X))«|, DerivedTypeShape(typeof(Y))»] record M; record X : M; record Y : M;", "new Y()"),
        new("", Tolerant + "record M(int A); record X(int A) : M(A); record Y(int A, int B) : M(A);"),
        new("!'m' has the new derived type Y", "«|" + Ignores + "»" + GainsY + "record M; record X : M; record Y : M;"),
        new("!'m' has the new derived type Y", Tolerant + "abstract record M; record X : M; record Y : M;"),
        new("!'m' no longer reads unknown", "«" + Ignores + "|»[DerivedTypeShape(typeof(X))] record M; record X : M;"),
        new("", "«|[RpcFallbackType(typeof(U))]» [DerivedTypeShape(typeof(X))] interface M; record X : M; record U : M;"),
        new("", FallsBack + "record U(int A) : M; record Y(int B, int A) : M;"),
        new("!'m(Y as ", FallsBack + "record U(int A) : M; record Y(int B) : M;"),
        new("!'m(Y as ", FallsBack + "record U(int A) : M; record Y(string A) : M;"),
        new("!'m(Y as ", FallsBack + "record U(int A) : M; record Y([property: Key(0)] int A) : M;"),
        new("!'m' changed from", "«|[DerivedTypeShape(typeof(X))]» record M; record X : M;", "new M()"),
        new("!'m' changed from", "[DerivedTypeShape(typeof(X))] «|abstract» record M; record X : M;", "new «M|X»()"),
        new("!'m(X).A' was renamed", "[DerivedTypeShape(typeof(X))] interface M; record X(int «A|B») : M;", "new X(1)"),
    ];

    private static Change[] Attributed() =>
    [
        new("", "[Packed] class M { [At(0)] public int «A|B»; }"),
        new("!'m.B' is new", "[Packed(true)] record M(int A«|, string B»);"),
        new("!'m.B' is new", "[Packed(true)] record M(int A«|, int B = 5»);"),
        new("!'m.B' is new", "[Packed(true)] class M { «|public required int B;» }"),
        new("+'m.B' is new", "[Packed(true)] record M(int A«|, string? B, int C = 0»);"),
        new("", "[Packed(true)] «class M { public int A; }|record M(int A);»"),
        new("", "«[Packed]|» class M { [«At|Key»(0)] public int A; }"),
        new("+'m.A' is new", "[Packed] class M { «|[At(0)] public int A;» }"),
        new("!'m.A' changed its position", "[Packed] class M { [At(«0|1»)] public int A; [At(«1|0»)] public int B; }"),
        new("!'m.A' was renamed", "[Packed(true)] class M { public int «A|B»; }"),
        new("!'m' changed from", "[Packed] class M { [At(«0|\"A\"»)] public int A; }"),
        new("!'m.A' changed from", "[Packed] class M { [At(0), MessagePack.MessagePackFormatter(typeof(«Cents|Mills»))] public int A; }"),
        new("!'m.A[]' has another format", "«[Packed(true)]|» class M { public KeyValuePair<int, int>[]? A; }"),
        new("!'m' changed the tag", "[MessagePack.Union(«0|1», typeof(X))] interface M; [Packed] class X : M;"),
    ];

    private static Change[] Methods() =>
    [
        new("!'from' moved from position 1 to 2", "", Method: "Task A(string «from|to», string «to|from»);"),
        new("!'b' moved from position 2 to 3", "", Method: "Task A(int a, «|int c = 0,» int b = 0);"),
        new("", "", Method: "«Task|ValueTask» A(string «a|b», int c«| = 1»);"),
        new("+'b' is a new optional", "", Method: "Task A(int a«|, int b = 0, params int[] c»);"),
        new("!'b' is a new parameter", "", Method: "Task A(int a«|, int b»);"),
        new("!'b' was removed", "", Method: "Task A(int a«, int b = 0|»);"),
        new("!'a' changed from optional", "", Method: "Task A(int a« = 0|»);"),
        new("!'a' is new and has [RpcResume]", "", Method: "IAsyncEnumerable<int> A(«|[RpcResume] int a = 0»);"),
        new("!'a' now refuses null", "", Method: "Task A(string«?|» a);"),
        new("!'result' can now be null", "", Method: "Task<string«|?»> A();"),
        new("!'result' changed from none to int", "", Method: "Task«|<int>» A();"),
        new("!'result.X' changed its position", "", Method: "Task<(int «X|Y», int «Y|X»)> A((int X, int Y) a);"),
        new("!'input.A' was renamed", "record M(int «A|B»);", Method: "Task A(IAsyncEnumerable<M> items);"),
        new("!its kind changed", "", Method: "«Task|IAsyncEnumerable»<int> A();"),
        new("", "", Method: "«Task|ValueTask»<Stream> A(«int a, Stream b|Stream c, int a»);"),
        new("!'input' can now be null", "", Method: "Task A(Stream«|?» a);"),
        new("!'result' changed from byte[] to System.IO.Stream", "", Method: "«IAsyncEnumerable<byte[]>|Task<Stream>» A();"),
        new("+'Gone' is a new error", Failure, Method: "«|[RpcError<Gone>(RpcStatusCode.NotFound)]» Task A();"),
        new("!'Gone' is no longer", Failure, Method: "[RpcError<Gone>(RpcStatusCode.NotFound«|, Name = \"Lost\"»)] Task A();"),
        new("!'Gone' changed from the status NotFound", Failure, Method: "[RpcError<Gone>(RpcStatusCode.«NotFound|Aborted»)] Task A();"),
        new("!'Gone.Id' was renamed", "class Gone : Exception { public int «Id|Key» { get; set; } }", Method: "[RpcError<Gone>(RpcStatusCode.NotFound)] Task A();"),
        new("", "class «Gone|Lost» : Exception;", Method: "[RpcError<«Gone|Lost»>(RpcStatusCode.NotFound, Name = \"Gone\")] Task A();"),
    ];

    /// <summary>A safe and a breaking change within each kind of type that holds another.</summary>
    private static IEnumerable<Change> Nested() =>
        from holder in new (string Type, string Path, string Value)[]
        {
            ("$?", "", "$"),
            ("List<$[]>", "[][]", "[[$]]"),
            ("Dictionary<int, $>", "[]", "new() { [1] = $ }"),
            ("Dictionary<$, int>", ".Keys[]", "new() { [$] = 1 }"),
            ("Page<Page<$>>", ".Items[].Items[]", "new([new([$])])"),
            ("(int, $ Last)", ".Last", "(1, $)"),
        }
        from held in new (string Type, string Verdict, string Value)[]
        {
            ("«P|Q»", "", "new «P|Q»(1)"),
            ("(int «X|Y», int «Y|X»)", $"!'m.A{holder.Path}.X' changed its position", "(«1, 2|2, 1»)"),
        }
        select new Change(
            held.Verdict,
            $"record M({holder.Type.Replace("$", held.Type, StringComparison.Ordinal)} A); record «P|Q»(int V);",
            $"new(A: {holder.Value.Replace("$", held.Value, StringComparison.Ordinal)})");
}
