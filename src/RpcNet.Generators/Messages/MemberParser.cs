using Microsoft.CodeAnalysis;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Messages;

/// <summary>Decides how the value of one property or field is taken at the sender and put back at the receiver.</summary>
internal sealed class MemberParser(TypeTable types, MessageType owner)
{
    /// <summary>Returns null if the member has no state that can be put back.</summary>
    public MessageMember? Parse(ISymbol symbol, IParameterSymbol? parameter) =>
        symbol is IPropertySymbol property ? ParseProperty(property, parameter) : ParseField((IFieldSymbol)symbol, parameter);

    /// <summary>Whether an accessor is public, or the author has included the member.</summary>
    public static bool IsOpen(ISymbol? accessor, ISymbol member) =>
        accessor is not null && (accessor.DeclaredAccessibility == Accessibility.Public || MessageAttributes.Policy(member) is not null);

    private MessageMember ParseField(IFieldSymbol field, IParameterSymbol? parameter)
    {
        var member = Create(field, field.Type, parameter);
        member.Fields.Add(field);
        member.IsStored = true;
        member.Getter = SlotOf(field) with { IsDirect = types.CanUse(field) };
        if (parameter is not null)
        {
            Correct(member, field, Bodies.OfConstructor(parameter, field, field));
            return member;
        }

        member.Setter = field.IsReadOnly ? SlotOf(field) : member.Getter;
        member.IsFilled = field.IsReadOnly && CanFill(field);
        member.MayBeView = field.IsReadOnly && MayBeView(field);
        member.ExceedsShape = field.IsReadOnly && !IsMutableCollection(field.Type);
        return member;
    }

    private MessageMember? ParseProperty(IPropertySymbol property, IParameterSymbol? parameter)
    {
        var (getter, setter, field) = (Storage.Getter(property), Storage.Setter(property), Storage.Exposed(property));
        if (parameter is null && !IsOpen(setter, property) && (setter is null || field is null || IsMutableCollection(property.Type) && field.IsReadOnly))
        {
            return ParseWithoutSetter(property, field);
        }

        var member = Create(property, property.Type, parameter);
        member.ExceedsShape = parameter is null && !IsOpen(setter, property) && !IsMutableCollection(property.Type);
        member.IsStored = Storage.IsAutomatic(getter) || (field is not null && Bodies.Of(getter) is { } body && !Bodies.Mentions(body, "throw"));
        if (parameter is null)
        {
            member.Setter = SlotOf(setter!);
            member.HasSetterBody = !Storage.IsAutomatic(setter);
            member.IsFilled = !IsOpen(setter, property) && member.IsStored && CanFill(property);
        }

        if (!IsOpen(getter, property))
        {
            return member;
        }

        member.Getter = SlotOf(getter!);
        if (field is null)
        {
            // One number or string can't stand for several fields.
            var used = Storage.Fields(owner.Symbol).Where(f => Uses(getter, f) && (Uses(setter, f) || (parameter is not null && f.IsReadOnly))).ToList();
            member.Fields.AddRange(used.Count == 1 || property.Type.SpecialType == SpecialType.None ? used.Where(f => !HasOtherUsers(f, property)) : []);
            if (parameter is not null && Storage.IsAutomatic(getter) && !FrameworkTypes.Contains(property.ContainingType) && IsComparable(member))
            {
                member.Correction = HiddenBackingField(getter!);
            }

            return member;
        }

        if (field.Type.OriginalDefinition.SpecialType == SpecialType.System_Nullable_T && property.Type.OriginalDefinition.SpecialType != SpecialType.System_Nullable_T)
        {
            // The property can't say that the field has no value.
            return member;
        }

        member.Fields.Add(field);
        if (!Storage.IsAutomatic(getter) && SymbolEqualityComparer.Default.Equals(field.Type, property.Type))
        {
            if (Bodies.Mentions(Bodies.Of(getter), "throw"))
            {
                (member.Getter, member.IsStored, owner.ExceedsShape) = (SlotOf(field), true, true);
            }
            else if (Bodies.Of(getter) is null || Bodies.Mentions(Bodies.Of(getter), "("))
            {
                member.Fallback = SlotOf(field);
            }
        }

        var effect = parameter is not null ? Bodies.OfConstructor(parameter, property, field)
            : member is { ExceedsShape: true, HasSetterBody: true } ? Effect.Unknown
            : Effect.Stores;
        Correct(member, field, effect == Effect.Stores && setter is not null && !Storage.IsAutomatic(setter) ? Bodies.OfSetter(setter, Storage.NameOf(field)) : effect);
        return member;

        bool Uses(IMethodSymbol? accessor, IFieldSymbol used) => Bodies.Mentions(Bodies.Of(accessor), Storage.NameOf(used));
    }

    private MessageMember? ParseWithoutSetter(IPropertySymbol property, IFieldSymbol? field)
    {
        if (Storage.Getter(property) is not { } getter || FrameworkTypes.Contains(property.ContainingType))
        {
            return null;
        }

        MessageMember member;
        if (Storage.IsAutomatic(getter) && (field is not null || Storage.IsStripped(property.ContainingType)))
        {
            member = Create(property, property.Type, null);
            member.Getter = SlotOf(getter);
            member.Setter = field is null ? HiddenBackingField(getter) : SlotOf(field);
            member.IsFilled = CanFill(property);
            member.MayBeView = MayBeView(property);
        }
        else if (field is not null && Shows(property, field))
        {
            member = Create(property, field.Type, null);
            member.Getter = member.Setter = SlotOf(field);
            member.IsFilled = CanFill(Storage.Declaration(field));
        }
        else if (IsMutableCollection(property.Type))
        {
            member = Create(property, property.Type, null);
            member.Getter = SlotOf(getter);
            member.IsFilled = true;
            member.IsComputed = true;
            return member;
        }
        else
        {
            return null;
        }

        member.Fields.AddRange(field is null ? [] : [field]);
        member.IsStored = true;
        member.ExceedsShape = !IsMutableCollection(property.Type);
        return member;
    }

    /// <summary>Without source, a getter that isn't a collection's may mask its field, as for a card number.</summary>
    private bool Shows(IPropertySymbol property, IFieldSymbol field) =>
        types.CanName(field.Type)
        && Storage.Declaration(field) is var declaration
        && (SymbolEqualityComparer.Default.Equals(declaration, property) || !IsOpen(declaration, declaration))
        && (MessageAttributes.Policy(property) is not null || !MessageAttributes.IsLeftOut(declaration))
        && (CollectionForm.AreAlike(property.Type, field.Type)
            || (Storage.HasSource(property) && SymbolEqualityComparer.Default.Equals(Symbols.WithoutNullable(property.Type), Symbols.WithoutNullable(field.Type))));

    /// <summary>The value has passed the constructor or setter at the sender. The receiver's must not change it a second time.</summary>
    private void Correct(MessageMember member, IFieldSymbol field, Effect effect)
    {
        if (effect == Effect.Stores || FrameworkTypes.Contains(owner.Symbol) || !types.CanName(field.Type))
        {
            return;
        }

        if (effect == Effect.Ignores && types.Compilation.HasImplicitConversion(member.ReadType.Symbol, field.Type))
        {
            member.Setter = SlotOf(field);
            owner.ExceedsShape = true;
        }
        else if (field.Type.Name.EndsWith("Stack", StringComparison.Ordinal) && member.Parameter is not null && !SymbolEqualityComparer.Default.Equals(member.Type.Symbol, field.Type))
        {
            owner.Losses.Add(MessageLoss.OfMember(member.Symbol, "the constructor copies it into a stack, which may reverse it. Give the parameter another name").Suspected());
        }
        else if (IsComparable(member) && (member.IsStored || !Storage.HasSource(owner.Symbol))
            && types.Compilation.ClassifyCommonConversion(member.Type.Symbol, field.Type) is { IsIdentity: true } or { IsReference: true })
        {
            member.Correction = SlotOf(field);
            owner.ExceedsShape |= !owner.Symbol.IsRecord;
        }
    }

    private MessageMember Create(ISymbol symbol, ITypeSymbol type, IParameterSymbol? parameter)
    {
        var converter = (Converters.Named(symbol, type) ?? Converters.Named(parameter, type)) is { } named && types.CanName(named) ? named : null;
        var name = MessageAttributes.Policy(symbol).Named("Name") as string ?? symbol.Name;
        var member = new MessageMember(symbol, name, converter is null ? types.Get(type) : TypeTable.Converted(type, converter))
        {
            Key = MessageAttributes.Find(symbol, MessageAttributes.Nerdbank, "Key").Argument(0) as int?,
            Parameter = parameter,
        };
        if (parameter is not null && !Constructors.Takes(types.Compilation, parameter, symbol)
            && (converter is null || !types.Compilation.HasImplicitConversion(type, parameter.Type)))
        {
            member.ReadType = types.Get(parameter.Type);
        }

        var comparer = MessageAttributes.Find(parameter, MessageAttributes.Nerdbank, "UseComparer") ?? MessageAttributes.Find(symbol, MessageAttributes.Nerdbank, "UseComparer");
        member.Comparer = comparer.Argument(0) is ITypeSymbol source && types.CanName(source) || comparer.Argument(0) is ITypeSymbol { IsStatic: true } ? comparer : null;
        return member;
    }

    /// <summary>Whether members that don't travel use a field, which may then hold more than the property shows.</summary>
    private static bool HasOtherUsers(IFieldSymbol field, IPropertySymbol property) =>
        !(field.IsReadOnly && field.Type.SpecialType != SpecialType.None) && field.ContainingType.GetMembers().Any(m => m.Name != property.Name
            && m is IMethodSymbol { MethodKind: MethodKind.Ordinary, IsOverride: false } or IPropertySymbol { SetMethod: not { DeclaredAccessibility: Accessibility.Public } }
            && Bodies.Declares(m, Storage.NameOf(field)));

    private static bool MayBeView(ISymbol member) =>
        Storage.TypeOf(member) is { IsReferenceType: true, SpecialType: not SpecialType.System_String } type
        && !IsMutableCollection(type) && member is not IPropertySymbol { SetMethod: not null }
        && Bodies.Initializer(member) is var initial && (initial is null || Bodies.StartsShared(member));

    private static bool IsComparable(MessageMember member) =>
        member.Type == member.ReadType && (member.Type.Symbol.IsValueType || FrameworkTypes.Contains(member.Type.Symbol));

    /// <summary>The field of an automatic property in a reference assembly.</summary>
    private Slot HiddenBackingField(IMethodSymbol getter) =>
        SlotOf(getter) with { Name = Storage.BackingFieldName(getter.AssociatedSymbol!), IsField = true, IsDirect = false };

    private static bool IsMutableCollection(ITypeSymbol type) => CollectionForm.Of(type) is { IsMutable: true };

    /// <summary>Filling keeps the views and subscriptions that the constructor has attached to a collection.</summary>
    private static bool CanFill(ISymbol member) => IsMutableCollection(Storage.TypeOf(member)) && !Bodies.StartsShared(member);

    private static Slot SlotOf(IFieldSymbol field) => new(field.ContainingType, field.Name, field.OriginalDefinition.Type, IsField: true, IsDirect: false);

    private Slot SlotOf(IMethodSymbol accessor)
    {
        var property = (IPropertySymbol)accessor.AssociatedSymbol!;
        var isDirect = !accessor.IsInitOnly && types.CanUse(accessor) && types.CanUse(property);
        return new(property.ContainingType, property.Name, property.OriginalDefinition.Type, IsField: false, isDirect);
    }
}
