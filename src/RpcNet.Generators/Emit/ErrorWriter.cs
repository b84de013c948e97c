using RpcNet.Generators.Contracts;
using RpcNet.Generators.Errors;

namespace RpcNet.Generators.Emit;

/// <summary>Writes the parts of a contract that declared errors and validation need.</summary>
internal static class ErrorWriter
{
    private const string Helpers = Names.Rpc + "RpcGeneratedErrors";
    private const string Flags = "global::System.Reflection.BindingFlags";

    /// <summary>Wraps the call of an invoker, so that it throws the method's errors.</summary>
    public static string Unwrap(MethodModel method, string call) => method.Errors.Count == 0 ? call : $"{Helpers}.Unwrap({call})";

    /// <summary>The expression for the errors of a method's descriptor.</summary>
    public static string ListOf(ContractModel contract, MethodModel method)
    {
        var all = ErrorsOf(contract);
        return $"[{string.Join(", ", method.Errors.Select(e => $"Error{all.IndexOf(e)}"))}]";
    }

    /// <summary>The trimmer understands reflection with constant types and names, and keeps these members.</summary>
    public static void WriteErrors(CodeWriter code, ContractModel contract)
    {
        var errors = ErrorsOf(contract);
        if (errors.Count > 0)
        {
            code.Line($"private const {Flags} Declared = {Flags}.Instance | {Flags}.Public | {Flags}.NonPublic | {Flags}.DeclaredOnly;");
            code.Line();
        }

        foreach (var error in errors)
        {
            var parameters = error.Constructor ?? default;
            var types = string.Join(", ", parameters.Select(static p => $"typeof({p.Type})"));
            List<string> lines =
            [
                $"typeof({error.Type}), {Names.Literal(error.WireName)}, {Names.Rpc}RpcStatusCode.{error.Status},",
                error.Constructor is null ? "null," : $"typeof({error.Type}).GetConstructor(Declared, [{types}]),",
                $"[{string.Join(", ", parameters.Select(static p => p.Source is null ? "null" : Names.Literal(p.Source)))}])",
                .. error.Members.Select(static m => $".WithMember<{m.PayloadType}>({Names.Literal(m.WireName)}, "
                    + $"typeof({m.DeclaringType}).Get{(m.IsField ? "Field" : "Property")}({Names.Literal(m.Storage)}, Declared), {(m.IsPublic ? "true" : "false")})"),
            ];
            lines[lines.Count - 1] += ";";
            code.Line($"private static readonly {Names.Rpc}RpcDeclaredError Error{errors.IndexOf(error)} = new {Names.Rpc}RpcDeclaredError(");
            code.Continue(() => lines.ForEach(code.Line));
            code.Line();
        }
    }

    public static void WriteArgumentTypes(CodeWriter code, ContractModel contract)
    {
        code.Line("/// <inheritdoc/>");
        code.Line("[global::System.Diagnostics.CodeAnalysis.UnconditionalSuppressMessage(\"Trimming\", \"IL2026\")]");
        code.Open("protected override global::System.Type[] KeepArgumentTypes() => new global::System.Type[]");
        foreach (var kept in contract.ArgumentTypes)
        {
            code.Line($"{Helpers}.Keep{(kept.NeedsMethods ? "Methods" : "Data")}(typeof({kept.Type})),");
        }

        code.Close(";");
        code.Line();
    }

    private static List<ErrorModel> ErrorsOf(ContractModel contract) => [.. contract.Methods.SelectMany(static m => m.Errors).Distinct()];
}
