using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Simplification;

namespace RpcNet.Generators.CodeFixes;

/// <summary>Creates attributes whose names are shortened if the file has a matching using directive.</summary>
internal static class Attributes
{
    public const string RpcMethod = "RpcNet.RpcMethodAttribute";

    public static AttributeData? Find(ISymbol symbol, string name) =>
        symbol.GetAttributes().FirstOrDefault(a => a.AttributeClass?.ToString() == name);

    public static AttributeListSyntax Of(string name) =>
        SyntaxFactory.AttributeList([
            SyntaxFactory.Attribute((NameSyntax)SyntaxFactory.ParseTypeName(name)
                .WithAdditionalAnnotations(Simplifier.Annotation, Simplifier.AddImportsAnnotation)),
        ]);

    /// <summary>Sets the name in the method's [RpcMethod], unless the name is null.</summary>
    public static MethodDeclarationSyntax WithWireName(MethodDeclarationSyntax method, string? name)
    {
        if (name is null)
        {
            return method;
        }

        var existing = method.AttributeLists.SelectMany(l => l.Attributes)
            .FirstOrDefault(a => a.Name.GetLastToken().Text is "RpcMethod" or "RpcMethodAttribute");
        if (existing is null)
        {
            var bare = method.WithLeadingTrivia(SyntaxFactory.ElasticMarker);
            return WithWireName(bare.AddAttributeLists(Of("global::RpcNet.RpcMethod")).WithTriviaFrom(method), name);
        }

        var others = existing.ArgumentList?.Arguments.Where(a => a.NameEquals?.Name.Identifier.Text != "Name") ?? [];
        var arguments = SyntaxFactory.ParseAttributeArgumentList($"(Name = \"{name}\"{string.Concat(others.Select(a => $", {a}"))})");
        return method.ReplaceNode(existing, existing.WithArgumentList(arguments));
    }
}
