namespace RpcNet.Generators.Tests.HotReload;

/// <summary>Two projects, and edits that apply to them one after the other. Domain doesn't use RpcNet.</summary>
internal static class EditedProgram
{
    public const string Domain = """
        public class Address { public int Zip { get; set; } public static string Version() => "domain1"; }
        """;

    public const string Contracts = """
        using System.ComponentModel.DataAnnotations;
        using System.Text.Json.Serialization;
        using System.Threading.Tasks;
        using PolyType;
        using RpcNet;

        [RpcService("shop")]
        public interface IShop
        {
            [RpcError<SoldOut>(RpcStatusCode.NotFound)] Task<Order> EchoAsync(Order order);
            Task CountAsync(int count = 1);
        }

        public class Order
        {
            public int A { get; set; } public int B { get; set; }
            [Range(1, Limits.Most)] public int Amount { get; set; }
            public Line[] Lines { get; set; }
            public Address Address { get; set; }
            public Color Color { get; set; }
            public Payment Payment { get; set; }
            public Extra Extra { get; set; }
            public static string Version() => "message1";
        }

        public record Line(int Item);
        public enum Color { Red }
        [DerivedTypeShape(typeof(Cash))] public abstract class Payment;
        public class Cash : Payment { }
        public class Card : Payment;
        [RpcJson] public class Extra { public Note Note { get; set; } }
        public class Note { }
        public class SoldOut : System.Exception { }
        public static class Limits { public const int Most = 5; }

        public class Shop : ShopBase
        {
            public static string Version() => "handler1";
        }
        """;

    public static readonly (string From, string To)[] OfCode =
    [
        ("\"handler1\";", "Helper(); static string Helper() => \"handler2\"; int _calls;"),
        ("\"message1\";", "\"message2\"; public int Sum() => Amount + 1;"),
        ("domain1", "domain2"),
    ];

    public static readonly (string From, string To)[] OfShape =
    [
        ("public int Zip", "public int Floor { get; set; } public int Zip"),
        ("public int Zip", "[System.ComponentModel.DataAnnotations.Range(1, 9)] public int Zip"),
        ("public Color Color", "public int Added { get; set; } public Color Color"),
        ("int Added", "int Renamed"),
        ("int Renamed", "long Renamed"),
        ("public long Renamed { get; set; }", ""),
        ("A { get; set; } public int B", "B { get; set; } public int A"),
        ("public int A ", "[JsonPropertyName(\"first\")] public int A "),
        ("Range(1, Limits", "Range(2, Limits"),
        ("Most = 5", "Most = 6"),
        ("int Item", "int Item, int Price"),
        ("{ Red }", "{ Red, Green }"),
        ("typeof(Cash))", "typeof(Cash)), DerivedTypeShape(typeof(Card))"),
        ("Cash : Payment {", "Cash : Payment { public int Coins;"),
        ("class Note {", "class Note { public string Text { get; set; }"),
        ("Exception {", "Exception { public int Left { get; set; }"),
        ("NotFound", "Aborted"),
        ("count = 1", "count = 2"),
        ("int count", "int number"),
        ("int number", "[Range(1, 3)] int number"),
        ("Task CountAsync", "[RpcMethod(Idempotent = true)] Task CountAsync"),
        ("\"shop\"", "\"store\""),
    ];
}
