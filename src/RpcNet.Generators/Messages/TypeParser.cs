using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Decides the kind of each type. A type that it doesn't know is never assumed to be fine.</summary>
internal sealed class TypeParser(TypeTable types)
{
    /// <summary>Ends the search in a generic type with a member of an ever longer type.</summary>
    private const int MaxNesting = 10;

    /// <summary>PolyType's TypeShapeKind.Object.</summary>
    private const int ObjectKind = 1;

    private readonly Converters _converters = new(types.Compilation);
    private readonly List<JsonMarks> _json = JsonMarks.Of(types.Compilation);

    public void Parse(MessageType type)
    {
        if (!types.CanName(type.Symbol))
        {
            type.UnsupportedReason = FrameworkTypes.UnsupportedReason(type.Symbol);
            type.NeedsShape = type.Symbol.TypeKind != TypeKind.Error;
            return;
        }

        if (!ParseCustom(type))
        {
            ParseStandard(type);
        }

        if ((type.Losses.Any(static l => l.Rule.Id != Rules.HiddenMember.Id) || type.UnsupportedReason is not null) && type.Kind is MessageKind.Object or MessageKind.Opaque
            && type.Members.All(static m => m.ExceedsShape) && DeclaredConverter(type.Symbol) is { } converter)
        {
            (type.Kind, type.Converter, type.UnsupportedReason, type.ExceedsShape) = (MessageKind.Converted, converter, null, true);
            type.Members.Clear();
            type.Cases.Clear();
            type.Losses.Clear();
        }
    }

    private INamedTypeSymbol? DeclaredConverter(ITypeSymbol type) =>
        _converters.Declared(type) is { } only && types.CanCreate(only) ? only : null;

    private bool ParseCustom(MessageType type)
    {
        var symbol = type.Symbol;
        if (_json.Find(m => m.Contains(symbol)) is { } marks && !FrameworkTypes.IsScalar(type.Name))
        {
            JsonTypes.Parse(type, marks.ContextOf(symbol));
        }
        else if (symbol is INamedTypeSymbol named && MessageAttributes.IsOfMessagePackCSharp(named))
        {
            type.Kind = MessageKind.Attributed;
            AttributedParser.Parse(types, type);
        }
        else if (Converters.Named(symbol, symbol) is { } converter)
        {
            type.Converter = converter;
            type.NeedsShape = DerivedTypes.AreNamed(symbol) || !types.CanName(converter);
            type.Kind = type.NeedsShape ? MessageKind.Opaque : MessageKind.Converted;
        }
        else if (Converters.Close(_converters.Setting(symbol, "Marshaler"), symbol) is { } marshaler && (!FrameworkTypes.IsScalar(type.Name)
            || FrameworkTypes.IsJson(type.Name) || FrameworkTypes.IsText(type.Name)))
        {
            var surrogate = marshaler.AllInterfaces
                .FirstOrDefault(i => Symbols.Is(i, "PolyType", "IMarshaler", 2) && SymbolEqualityComparer.Default.Equals(i.TypeArguments[0], symbol))?.TypeArguments[1];
            type.Converter = marshaler;
            type.NeedsShape = surrogate is null || !types.CanName(surrogate) || !types.CanCreate(marshaler);
            (type.Kind, type.Element) = type.NeedsShape ? (MessageKind.Opaque, null) : (MessageKind.Surrogate, types.Get(surrogate!));
        }
        else
        {
            return type.NeedsShape = _converters.Setting(symbol, "Kind") is not (null or ObjectKind)
                || symbol.ContainingAssembly?.Name == "FSharp.Core"
                || MessageAttributes.Find(symbol, "System.Runtime.CompilerServices", "InlineArray") is not null
                || (MessageAttributes.Find(symbol, "Microsoft.FSharp.Core", "CompilationMapping").Argument(0) is int construct && (construct & 31) == 1);
        }

        return true;
    }

    private void ParseStandard(MessageType type)
    {
        var symbol = type.Symbol;
        type.UnsupportedReason = FrameworkTypes.UnsupportedReason(symbol);
        if (type.UnsupportedReason is not null)
        {
            return;
        }

        if (FrameworkTypes.IsScalar(type.Name))
        {
            type.Kind = MessageKind.Scalar;
            type.ExceedsShape = FrameworkTypes.IsJson(type.Name) || FrameworkTypes.IsText(type.Name);
            if (symbol.Name is "Color" or "Encoding")
            {
                type.Losses.Add(MessageLoss.OfMember(symbol, "only its number or name travels, so it may not equal the original. Send that instead").Suspected());
            }
        }
        else if (symbol.SpecialType == SpecialType.System_Object || type.Name == ProtobufTypes.ByteString)
        {
            type.Converter = DeclaredConverter(symbol);
            type.Kind = type.Converter is null ? MessageKind.Scalar : MessageKind.Converted;
            type.ExceedsShape = true;
            if (type.IsUntyped)
            {
                type.Losses.Add(new(Rules.UntypedValue, symbol, "any other value fails the call. Declare the type if you can"));
            }
        }
        else if (ProtobufTypes.IsMessage(symbol))
        {
            ProtobufTypes.Parse(types, type);
        }
        else if (symbol is INamedTypeSymbol { EnumUnderlyingType: { } number })
        {
            (type.Kind, type.Element) = (MessageKind.Enum, types.Get(number));
        }
        else if (symbol.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T)
        {
            (type.Kind, type.Element) = (MessageKind.Nullable, types.Get(Symbols.WithoutNullable(symbol)));
        }
        else if (symbol.IsUnion && !DerivedTypes.AreNamed(symbol))
        {
            const string Reason = "RpcNet has no format for a union. Add [RpcJson] to send it as its JSON, "
                + "or use a closed record with a [DerivedTypeShape] for each case";
            type.Losses.Add(MessageLoss.OfMember(symbol, Reason));
        }
        else if (_converters.Setting(symbol, "Kind") is null && CollectionForm.Of(symbol) is { } form && types.CanName(form.Element))
        {
            ParseCollection(type, form);
        }
        else
        {
            ParseObject(type, (INamedTypeSymbol)symbol);
        }
    }

    private void ParseCollection(MessageType type, CollectionForm form)
    {
        type.NeedsShape = DerivedTypes.AreNamed(type.Symbol);
        if (type.NeedsShape || IsEndless(type))
        {
            return;
        }

        type.Kind = form.Key is null ? MessageKind.List : MessageKind.Dictionary;
        type.Collection = form;
        type.Key = form.Key is null ? null : types.Get(form.Key);
        type.Element = types.Get(form.Element);

        // By its shape, a stack is reversed, and keys are compared by their members instead of their Equals.
        type.ExceedsShape = Storage.Hierarchy(type.Symbol).Any(static t => t.Name.EndsWith("Stack", StringComparison.Ordinal))
            || CollectionForm.NeedsKeyCheck(type.Symbol)
            || (form.Comparison == KeyComparison.Hashed && (form.Key ?? form.Element) is { TypeKind: not TypeKind.Enum } key && !FrameworkTypes.Contains(key));
        if (!FrameworkTypes.Contains(type.Symbol) && type.Symbol.ContainingAssembly.Name != ProtobufTypes.Library)
        {
            StateCheck.Collection(type);
        }
    }

    private void ParseObject(MessageType type, INamedTypeSymbol symbol)
    {
        if (FrameworkTypes.IsTuple(symbol))
        {
            type.Kind = MessageKind.Object;
            new ObjectParser(types, type).ParseTuple();
        }
        else if (FrameworkTypes.Contains(symbol) && (!FrameworkTypes.IsTransparent(symbol) || symbol.IsAbstract))
        {
            type.Losses.Add(MessageLoss.OfType(symbol, "RpcNet has no format for it"));
        }
        else if (CollectionForm.ItemOf(symbol) is not null && !DerivedTypes.AreNamed(symbol) && _converters.Setting(symbol, "Kind") is null
            && (symbol.IsAbstract || Storage.Hierarchy(symbol).Any(static t => FrameworkTypes.Contains(t) && !FrameworkTypes.IsTransparent(t))))
        {
            type.Losses.Add(MessageLoss.OfType(symbol, "it's a collection without a public constructor that takes nothing or the items"));
        }
        else if (!IsEndless(type) && DerivedTypes.Parse(types, type))
        {
            if (symbol.IsAbstract && type.Cases.Count == 0)
            {
                type.UnsupportedReason = $"'{type.Name}' is abstract and has no [DerivedTypeShape] that names its derived types";
                return;
            }

            type.Kind = MessageKind.Object;
            type.ExceedsShape |= CollectionForm.ItemOf(symbol) is not null;
            if (!symbol.IsAbstract)
            {
                new ObjectParser(types, type).Parse();
            }
        }
    }

    private static bool IsEndless(MessageType type)
    {
        if (!FrameworkTypes.Contains(type.Symbol) && Nesting(type.Symbol) > MaxNesting)
        {
            type.UnsupportedReason = $"its type arguments are nested more than {MaxNesting} levels deep";
        }

        return type.UnsupportedReason is not null;
    }

    private static int Nesting(ITypeSymbol type) => type is IArrayTypeSymbol array
        ? 1 + Nesting(array.ElementType)
        : Symbols.AllTypeArguments(type as INamedTypeSymbol).Select(static t => 1 + Nesting(t)).DefaultIfEmpty().Max();
}
